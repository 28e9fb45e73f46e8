/** Creates the cases of a configuration, with unique names. Stored findings come first. */
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { listFindings } from '../../results/finding.ts'
import { tally } from '../../results/tally.ts'
import { UsageError } from '../errors.ts'
import { isSeeded } from '../hunt/finding.ts'
import { loadFinding, type StoredFinding } from '../hunt/replay.ts'
import { withOwnWorkloads } from '../judge/own-workloads.ts'
import { looksLikeFile } from '../judge/user-file.ts'
import { findDifferences, makeReplayRequest } from '../run/request.ts'
import { type GivenSystem, type ResolvedSystem, resolveSystem } from '../user-systems/resolve.ts'
import { type Case, type CaseContext, chooseCluster, planCase, withPlace } from './case.ts'
import { makeEntryCases } from './entry.ts'

export interface KnownSystem {
  readonly given: GivenSystem
  readonly resolved: ResolvedSystem
}

/** Creates all cases. @throws UsageError naming the place of an impossible case */
export const makeCases = async (context: CaseContext): Promise<readonly Case[]> => {
  const { source, config } = context
  const own = new Map<string, KnownSystem>()
  const cases: Case[] = []
  for (const [nth, entry] of config.runs.entries())
    for (const given of entry.system)
      await withPlace(`${source}: runs.${nth}`, async () => {
        const workload = entry.workload?.map((one) =>
          looksLikeFile(one) ? context.resolvePath(one) : one,
        )
        const catalog = await withOwnWorkloads(context.catalog, workload ?? [])
        const known = await resolveKnownSystem(given, { ...context, catalog })
        own.set(known.resolved.name, known)
        const ofSystem = typeof given === 'string' ? undefined : given.promise
        const promise = entry.promise ?? (ofSystem === undefined ? undefined : [ofSystem])
        cases.push(
          ...makeEntryCases({ ...entry, workload, promise }, `runs.${nth}`, known, context),
        )
      })
  const found: Case[] = []
  for (const folder of listFindingFolders(context))
    await withPlace(`${source}: ${folder}`, async () => {
      found.push(await makeFindingCase(loadFinding(folder), own, context))
    })
  return withUniqueNames([...found, ...cases])
}

const listFindingFolders = ({ source, config, resolvePath }: CaseContext): readonly string[] => {
  if (config.findings === undefined) return []
  return config.findings.flatMap((folder) => {
    const root = resolvePath(folder)
    if (existsSync(root)) return listFindings(root)
    throw new UsageError(`${source}: findings: ${folder}: no such folder`)
  })
}

const resolveKnownSystem = async (
  given: GivenSystem,
  context: CaseContext,
): Promise<KnownSystem> => {
  const { catalog, resolvePath, warn } = context
  const moved = movePaths(given, resolvePath)
  const resolved = await resolveSystem(moved, { catalog, folder: process.cwd() })
  for (const line of resolved.remarks) warn(line)
  return { given: moved, resolved }
}

/** Paths in the configuration begin at its folder. */
const movePaths = (given: GivenSystem, resolvePath: CaseContext['resolvePath']): GivenSystem => {
  if (typeof given === 'string') return looksLikeFile(given) ? resolvePath(given) : given
  if ('program' in given && existsSync(resolvePath(given.program)))
    return { ...given, program: resolvePath(given.program) }
  if (!('compose' in given)) return given
  return {
    ...given,
    compose: given.compose.map(resolvePath),
    envFiles: (given.envFiles ?? []).map(resolvePath),
  }
}

const makeFindingCase = async (
  finding: StoredFinding,
  own: ReadonlyMap<string, KnownSystem>,
  context: CaseContext,
): Promise<Case> => {
  const { plan, folder } = finding
  const { given, resolved } =
    own.get(plan.system) ?? (await resolveKnownSystem(plan.system, context))
  for (const difference of findDifferences(plan, resolved.catalog))
    context.warn(`${folder}: ${difference}`)
  const expect = isSeeded(plan) ? { expect: plan.violates.anomaly } : {}
  const request = { ...makeReplayRequest(finding, resolved.catalog), ...expect }
  const name = `finding ${plan.system} ${basename(folder)}`
  const cluster = chooseCluster(resolved, plan.machine && 'vm', 'sim', context)
  return planCase({ name, place: folder, given, request, cluster, finding }, resolved)
}

/** Appends the place, and if necessary a number, to names that occur more than once. */
const withUniqueNames = (cases: readonly Case[]): readonly Case[] => {
  const taken = new Set<string>()
  const times = tally(cases.map(({ name }) => name))
  return cases.map((one) => {
    const base = times.get(one.name) === 1 ? one.name : `${one.name} (${one.place})`
    let name = base
    for (let nth = 2; taken.has(name); nth++) name = `${base} #${nth}`
    taken.add(name)
    return { ...one, name }
  })
}
