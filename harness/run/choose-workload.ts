/**
 * Finds the workloads that a system can run: it must have a client for them, and they must be able to check its
 * promise.
 */

import { consistencyModels } from '../../checkers/shared/promises.ts'
import type { Catalog } from '../base/catalog.ts'
import { UsageError } from '../base/errors.ts'
import { readDeclaredOptions } from '../base/options.ts'
import { formatDidYouMean } from '../base/suggestion.ts'
import { canJudge, findJudgedPromise } from '../judge/promise.ts'
import type { OptionTexts } from '../plugin/options.ts'
import type { Protocol } from '../plugin/protocol.ts'
import type { Claim, Promised, System } from '../plugin/system.ts'
import type { Workload } from '../plugin/workload.ts'

/** The settings that determine a run's promise, apart from the system. */
export interface PromiseSettings {
  /** Absent options have their defaults. */
  readonly options?: OptionTexts
  /** As `--promise`; absent: the system's own claim. */
  readonly promise?: string
}

/** The promise of a run: the user's, or else the system's. @throws UsageError for an unknown promise */
export const findClaim = (
  system: System,
  { client }: Workload,
  { options = {}, promise }: PromiseSettings,
): Claim<Promised> => {
  const claim = system.claims(readDeclaredOptions(system, options))[client]
  if (claim === undefined)
    throw new UsageError(
      `claims: the system has a client for the data type ${client}, but no claim: expected { ${client}: { model, says } }`,
    )
  if (promise === undefined) return claim
  const model = consistencyModels.find((one) => one === promise)
  if (model === undefined)
    throw new UsageError(`--promise ${promise}: unknown${formatDidYouMean(promise, consistencyModels)}`)
  const { withoutLoss: _, ...rest } = claim
  return { ...(model === claim.model ? claim : rest), model, says: 'set with --promise' }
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
    return canJudge(workload, findJudgedPromise(findClaim(system, workload, promising)))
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
  const promise = findJudgedPromise(findClaim(system, workload, promising))
  if (canJudge(workload, promise)) return
  const own = supportedWorkloads(system, catalog, { ...promising, promise })
  const all = workload.client === 'program' ? catalog.programWorkloads : catalog.workloads
  const others = [...all].flatMap(([name, other]) =>
    other.promises !== undefined && canJudge(other, promise) ? [name] : [],
  )
  const advice =
    own.length > 0
      ? `Workloads that can: ${own.join(', ')}`
      : `Workloads that can, with another client: ${others.join(', ')}`
  const levels = Object.keys(workload.promises ?? {}).join(', ')
  throw new UsageError(
    `workload ${names.workload} cannot judge the promise ${promise}. ${advice}. ` +
      `Or set --promise to one that it judges: ${levels}`,
  )
}
