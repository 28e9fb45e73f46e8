/** Creates the cases of a configuration, with unique names. Stored findings come first. */

import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import type { BackendName } from '../../../results/contracts/backends.ts'
import { testsProgram } from '../../../results/contracts/backends.ts'
import { type FindingPlan, listFindings, locatePlan } from '../../../results/contracts/finding.ts'
import type { RunRecord, SystemSpec } from '../../../results/contracts/run.ts'
import { mapPaths, type UserSystem } from '../../../results/contracts/user-system.ts'
import { formatReplayCommand } from '../../../results/replay-command.ts'
import { tally } from '../../../results/tally.ts'
import { chooseBackend, toRunRequirements } from '../../backends/choose.ts'
import { backends, findObstacle, isQuick } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import { UsageError } from '../../base/errors.ts'
import type { UserPlugInFiles } from '../../judge/input.ts'
import { looksLikeFile } from '../../judge/user-file.ts'
import { listFilesToLoad, mapFiles } from '../../run/own-files.ts'
import { findingToRequest, listChangesSinceFinding, readFinding } from '../../run/request.ts'
import { resolveFaultNames } from '../../run/schedule/check.ts'
import { formatCode, isSubsetOfCode, listExternalCode, listTextOptions, privilegeWarning } from '../../run/trust.ts'
import { planCalls, toPlannedFinding } from '../../search/guard/plan.ts'
import { hasSeededBug } from '../../search/minimize/finding.ts'
import { type ResolvedSystem, resolveSystem } from '../../targets/resolve.ts'
import { type Case, type CaseContext, findBackendPreferences, withErrorPrefix } from './case.ts'
import type { MatrixEntry } from './config.ts'
import { makeEntryCases } from './entry.ts'

/** Creates all cases of a configuration. @throws UsageError naming the entry or finding of an impossible case */
export const makeCases = async (context: CaseContext): Promise<readonly Case[]> => {
  const { source, config } = context
  const own: ResolvedSystem[] = []
  const cases: Case[] = []
  for (const [nth, entry] of config.runs.entries())
    for (const { given, promise } of entry.system)
      await withErrorPrefix(`${source}: runs.${nth}`, async () => {
        const moved = moveFiles(entry, context.resolvePath)
        const userSystem = movePaths(given, context.resolvePath)
        const system = await resolveEntrySystem(userSystem, listFiles(moved), context)
        own.push(system)
        const full = { ...moved, userSystem, promise: entry.promise ?? (promise ? [promise] : undefined) }
        cases.push(...(await makeEntryCases(full, `runs.${nth}`, system, context)))
      })
  const found: Case[] = []
  for (const folder of listFindingFolders(context))
    await withErrorPrefix(`${source}: ${folder}`, async () => {
      const system = readFinding(locatePlan(folder), { followsLinks: false })?.system
      if (context.skipsOtherFindings && system && own.every(({ spec }) => spec.system !== system))
        return context.warn(`${folder}: not checked, because this job does not test ${system}`)
      found.push(await makeFindingCase(folder, own, cases, context))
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

const resolveEntrySystem = async (
  given: UserSystem,
  files: UserPlugInFiles,
  { catalog, warn }: CaseContext,
): Promise<ResolvedSystem> => {
  const system = await resolveSystem(given, { ...files, catalog, folder: process.cwd() })
  for (const line of system.remarks) warn(line)
  return system
}

/** Resolves the file paths in a user's system, which are relative to the configuration file. */
const movePaths = (given: UserSystem, resolvePath: CaseContext['resolvePath']): UserSystem => {
  if (typeof given === 'string') return looksLikeFile(given) ? resolvePath(given) : given
  if (!('program' in given)) return mapPaths(given, resolvePath)
  const file = resolvePath(given.program)
  return existsSync(file) ? { ...given, program: file } : given
}

const moveFiles = (entry: MatrixEntry, resolvePath: CaseContext['resolvePath']): MatrixEntry => {
  const move = (file: string) => [resolvePath(file)]
  return {
    ...entry,
    workload: entry.workload?.map((one) => (looksLikeFile(one) ? resolvePath(one) : one)),
    faults: entry.faults?.map((faults) => mapFiles({ faults }, move).faults),
    template: entry.template?.map((template) => mapFiles({ template }, move).template),
    plugIns: entry.plugIns?.map(resolvePath),
  }
}

const listFiles = ({ workload, faults = [], template = [], plugIns = [] }: MatrixEntry): UserPlugInFiles => {
  const naming = [{ faults: faults.flat() }, ...template.map((one) => ({ template: one }))]
  const named = naming.flatMap((parameters) => listFilesToLoad(parameters).plugIns ?? [])
  return {
    workloadFiles: workload?.filter(looksLikeFile),
    plugIns: [...new Set([...plugIns, ...named])],
  }
}

/**
 * Finds the configured system on which to replay a finding. If several entries test that system, prefers an entry with
 * all the plug-ins that the finding uses.
 */
const findEntrySystem = (
  { system, workload, checkers = [], schedule }: FindingPlan,
  all: readonly ResolvedSystem[],
): ResolvedSystem | undefined => {
  const named = all.filter(({ spec }) => spec.system === system)
  const hasAll = ({ catalog }: ResolvedSystem): boolean =>
    catalog.workloads.has(workload) &&
    checkers.every((name) => catalog.checkers.has(name)) &&
    resolveFaultNames(schedule, catalog.faults).every(({ fault }) => catalog.faults.has(fault))
  return named.findLast(hasAll) ?? named.at(-1)
}

/** The backend that a finding needs in order to reproduce. Returns undefined if the configuration may choose. */
const findOwnBackend = async (plan: FindingPlan, entries: readonly Case[]): Promise<BackendName | undefined> => {
  const { backend } = plan
  if (backend === undefined) return undefined
  // Whoever wrote a finding must not move the images of the user's system out of their containers.
  const configured = entries.filter(
    ({ run }) => run.system === plan.system && run.userSystem !== undefined && !testsProgram(run),
  )
  if (configured.length > 0 && configured.every(({ run }) => run.backend !== backend)) return configured[0]!.run.backend
  const own = backends[backend]
  // A backend that the configuration chooses may be unable to run a program, or to repeat the finding exactly.
  const isNeeded = own.dependsOnMachine || own.kinds.includes('program')
  return isNeeded && !(await findObstacle(own, { hasServers: false })) ? backend : undefined
}

/** Creates the case that replays a finding. A user-defined system is looked up by name in the configuration. */
const makeFindingCase = async (
  folder: string,
  own: readonly ResolvedSystem[],
  entries: readonly Case[],
  context: CaseContext,
): Promise<Case> => {
  const planFile = locatePlan(folder)
  const plan = readFinding(planFile, { followsLinks: false })
  if (plan === undefined) throw new UsageError('not a finding')
  const system =
    findEntrySystem(plan, own) ?? (await resolveSystem(requireName(plan), { catalog: context.catalog, folder }))
  const { catalog, spec } = system
  for (const difference of listChangesSinceFinding(plan, catalog)) context.warn(`${folder}: ${difference}`)
  const { anomaly, others = [] } = plan.violates
  const isSimulated = isQuick(plan.backend ?? 'sim')
  const request = {
    ...findingToRequest(plan, catalog),
    ...spec,
    planFile,
    ...(hasSeededBug(plan) && { expect: [anomaly, ...others].join(',') }),
  }
  const preferences = findBackendPreferences(system, await findOwnBackend(plan, entries), isSimulated, context)
  const wanted = await chooseBackend({ target: system }, preferences)
  let run = planCalls({ ...request, backend: wanted }, catalog)
  // A finding may need more than the configured backend offers, such as a trigger on messages. It must still be
  // replayed.
  const demand = toRunRequirements(run, system)
  const refusal = backends[wanted].refuse(demand)
  if (refusal !== undefined) {
    const backend = await chooseBackend(demand, { prefersSimulation: () => isSimulated })
    context.warn(`${folder}: using --backend ${backend}: ${wanted} ${refusal}`)
    run = planCalls({ ...request, backend }, catalog)
  }
  requireConfigured(run, entries, catalog)
  const command = `${formatReplayCommand(folder)}${run.backend !== (plan.backend ?? 'sim') ? ` --backend ${run.backend}` : ''}`
  run = { ...run, command }
  return {
    name: `finding ${plan.system} ${basename(folder, '.json')}`,
    place: folder,
    run,
    faults: run.faults.join(',') || 'none',
    finding: { ...toPlannedFinding(plan, run, system), plan },
  }
}

/**
 * Returns the name of a finding's built-in system. Throws if the finding names a file instead, because findings are
 * untrusted.
 */
const requireName = ({ system, userSystem }: SystemSpec): string => {
  if (userSystem === undefined && !looksLikeFile(system)) return system
  throw new UsageError(`this is a finding of your own system ${system}: add an entry with that name to "runs"`)
}

/**
 * Rejects a finding that would run code that the configuration does not name: an image, node commands, or an option.
 */
const requireConfigured = (run: RunRecord, entries: readonly Case[], catalog: Catalog): void => {
  const list = (spec: RunRecord) => [...listExternalCode(spec), ...listTextOptions(spec, catalog)]
  const named = entries.flatMap((one) => (one.run.system === run.system ? list(one.run) : []))
  const missing = list(run).filter((code) => !named.some((one) => isSubsetOfCode(code, one)))
  if (missing.length === 0) return
  const what = missing.some(({ kind, statements }) => kind === 'workload' && statements) ? 'its plan' : 'it'
  throw new UsageError(
    `this finding runs code that the configuration does not name (${missing.map(formatCode).join(' ')}): ` +
      `if you trust it, add an entry of ${run.system} with ${what} to "runs"${privilegeWarning(missing)}`,
  )
}

/** Makes duplicate case names unique, by appending where the case is defined and, if necessary, a number. */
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
