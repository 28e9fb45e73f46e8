/**
 * Finds the workloads that a system can run: it must have a client for them, and they must be able to check its
 * promise.
 */

import { dropBound } from '../../checkers/shared/promises.ts'
import { omitUndefined } from '../../results/defined.ts'
import type { Catalog } from '../base/catalog.ts'
import { UsageError } from '../base/errors.ts'
import { readDeclaredOptions } from '../base/options.ts'
import { canJudge, findJudgedPromise } from '../judge/promise.ts'
import { readPromise, suggestNearestPromise } from '../judge/read-promise.ts'
import type { OptionTexts } from '../plugin/options.ts'
import type { Protocol } from '../plugin/protocol.ts'
import type { Claim, Promised, System } from '../plugin/system.ts'
import type { Workload } from '../plugin/workload.ts'
import { canMoveSessions, chooseSessions } from './sessions.ts'

/** The settings that determine a run's promise, apart from the system. */
export interface PromiseSettings {
  /** Absent options have their defaults. */
  readonly options?: OptionTexts
  /** As `--promise`; absent: the system's own claim. */
  readonly promise?: string
  readonly sessions?: Claim['sessions']
}

const requirePromise = (place: string, text: string): Claim['model'] => {
  const read = readPromise(text)
  if ('promise' in read) return read.promise
  const isList = text === 'all' || text.includes(',')
  throw new UsageError(
    `${place} ${text}: ${isList ? 'a run has one promise; only "schism check" takes several' : read.problem}`,
  )
}

const replacePromise = (claim: Claim<Promised>, promise: string | undefined): Claim<Promised> => {
  if (promise === undefined) {
    if (dropBound(claim.model) === 'bounded-staleness') requirePromise('claims: model', claim.model)
    return claim
  }
  const model = requirePromise('--promise', promise)
  const { withoutLoss: _, ...rest } = claim
  return { ...(model === claim.model ? claim : rest), model, says: 'set with --promise' }
}

/** The promise of a run: the user's, or else the system's. @throws UsageError for an unknown promise */
export const findClaim = (
  system: System,
  { client }: Workload,
  { options = {}, promise, sessions }: PromiseSettings,
): Claim<Promised> => {
  const claim = system.claims(readDeclaredOptions(system, options))[client]
  if (claim === undefined)
    throw new UsageError(
      `claims: the system has a client for the data type ${client}, but no claim: expected { ${client}: { model, says } }`,
    )
  const chosen = replacePromise(claim, promise)
  return { ...chosen, ...omitUndefined({ sessions: chooseSessions(sessions, chosen) }) }
}

/** The workloads for which there is a client, regardless of the promise. */
export const listWorkloadsWithClient = (
  { clients }: Pick<System | Protocol, 'clients'>,
  { workloads }: Catalog,
): readonly string[] =>
  [...workloads].flatMap(([name, { client, needsPlan }]) => (client in clients && needsPlan !== true ? [name] : []))

/** The workloads for which the system has a client, and that can judge its promise. */
export const supportedWorkloads = (
  system: System,
  catalog: Catalog,
  promising: PromiseSettings = {},
): readonly string[] =>
  listWorkloadsWithClient(system, catalog).filter((name) => {
    const workload = catalog.workloads.get(name)!
    const claim = findClaim(system, workload, promising)
    return canJudge(workload, findJudgedPromise(claim)) && (claim.sessions !== 'moving' || canMoveSessions(workload))
  })

/** The first supported workload for the first data type that the system lists. @throws UsageError if there is none */
export const findDefaultWorkload = (
  name: string,
  system: System,
  catalog: Catalog,
  promising: PromiseSettings = {},
): string => {
  const supported = supportedWorkloads(system, catalog, promising)
  const [first] = Object.keys(system.clients).flatMap((type) =>
    [...catalog.workloads].flatMap(([workload, { client, needsPlan }]) =>
      client === type && (needsPlan || supported.includes(workload)) ? [workload] : [],
    ),
  )
  if (first !== undefined) return first
  const [any] = listWorkloadsWithClient(system, catalog)
  if (any === undefined) throw new UsageError(`no workload supports ${name}`)
  // No workload can check the promise. Return one anyway, so that `requireWorkload` reports the reason.
  return any
}

/**
 * Returns the named workload.
 * @throws UsageError if the system has no client for it, or if it cannot check the system's promise
 */
export const requireWorkload = (
  names: { readonly system: string; readonly workload: string },
  system: System,
  catalog: Catalog,
  promising: PromiseSettings,
): void => {
  const workload = catalog.workloads.get(names.workload)!
  if (!(workload.client in system.clients))
    throw new UsageError(
      `workload ${names.workload} needs a client for the data type ${workload.client}, which ${names.system} does not have. ` +
        `Workloads for ${names.system}: ${listWorkloadsWithClient(system, catalog).join(', ')}`,
    )
  const claim = findClaim(system, workload, promising)
  const promise = findJudgedPromise(claim)
  const isPossible = (one: Workload): boolean =>
    canJudge(one, promise) && (claim.sessions !== 'moving' || canMoveSessions(one))
  if (isPossible(workload)) return
  const own = supportedWorkloads(system, catalog, { ...promising, promise })
  const all = workload.client === 'program' ? catalog.programWorkloads : catalog.workloads
  const others = [...all].flatMap(([name, other]) => (other.promises !== undefined && isPossible(other) ? [name] : []))
  const advice =
    own.length > 0
      ? `Workloads that can: ${own.join(', ')}`
      : `Workloads that can, with another client: ${others.join(', ')}`
  if (canJudge(workload, promise))
    throw new UsageError(`workload ${names.workload} cannot move its sessions. ${advice}. Or use --sessions sticky`)
  throw new UsageError(
    `workload ${names.workload} cannot judge the promise ${promise}. ` +
      `${advice}. The operations of ${names.workload} do not show that guarantee` +
      suggestNearestPromise(promise, (other) => canJudge(workload, other)),
  )
}
