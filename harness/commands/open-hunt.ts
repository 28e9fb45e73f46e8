/** Plans the search of a hunt, opens its executor and sets up the minimizer. */

import { join, resolve } from 'node:path'
import { testsApplication } from '../../results/contracts/application.ts'
import type { BackendName } from '../../results/contracts/backends.ts'
import { runParameters } from '../../results/contracts/run-parameters.ts'
import { omitUndefined } from '../../results/defined.ts'
import { chooseBackend, planOnBackend } from '../backends/choose.ts'
import { backends, isQuick } from '../backends/index.ts'
import type { Catalog } from '../base/catalog.ts'
import { monotonicMs } from '../base/clock.ts'
import { EnvironmentError, UsageError } from '../base/errors.ts'
import { normalizeSettle } from '../base/options.ts'
import type { RunResult } from '../executor/executor.ts'
import { type Job, toBranchJob } from '../executor/job.ts'
import { supportedWorkloads } from '../run/choose-workload.ts'
import { resolveWorkloadName } from '../run/plan.ts'
import {
  deriveRunRequirements,
  findScheduleSource,
  listFaultChoices,
  makeRequest,
  parseParameters,
  readFinding,
  toFaultParameters,
} from '../run/request.ts'
import { formatFault } from '../run/schedule/short-form.ts'
import { hideOptions } from '../run/secret-options.ts'
import { KnownFindings } from '../search/guard/known.ts'
import type { PlannedFinding } from '../search/guard/plan.ts'
import { drawRun, type Hunt, hasUserSchedule } from '../search/hunt/draw.ts'
import { Knowledge } from '../search/hunt/knowledge.ts'
import type { HuntLevel } from '../search/hunt/least.ts'
import { createChooser } from '../search/hunt/strategies.ts'
import { findAbilities } from '../search/loop/abilities.ts'
import type { SearchOptions } from '../search/loop/search.ts'
import type { SearchEffort } from '../search/minimize/finding.ts'
import { type MinimizedFinding, minimize } from '../search/minimize/minimize.ts'
import { generateSmallerRuns } from '../search/minimize/smaller-runs.ts'
import type { Violation } from '../search/minimize/violation.ts'
import type { ResolvedSystem } from '../targets/resolve.ts'
import { type CommandContext, type Executors, withExecutors } from './execution.ts'
import { loadKnownFindings, locateDefaultFindings } from './findings.ts'
import { loadGivenSystem, type SystemRequest } from './system.ts'
import { executeTrial, isScriptInEngine, shortenToTrial } from './trial.ts'

export interface OpenedHunt extends SearchOptions, Executors {
  readonly executor: Executors['executor']
  readonly hunt: Hunt
  readonly catalog: Catalog
  /** The findings that are marked as known. */
  readonly known: readonly PlannedFinding[]
  readonly level: HuntLevel | undefined
  /** Whether the budget is only a default, which gives way to the least search. */
  readonly isBudgetOpen: boolean
  readonly isApplication: boolean
  readonly store: string
  /** Suggests a second replica, if the user has declared only one. */
  readonly replicaAdvice: string | undefined
  readonly trialCost: RunResult['cost']
  /** The time limit for minimizing, ms. */
  readonly shrinkMs: number
  minimize(violation: Violation, effort: SearchEffort, limitMs: number): Promise<MinimizedFinding>
}

export interface HuntRequest extends SystemRequest {
  /** The maximum number of runs. Default: as many as fit in the time budget. */
  readonly runs?: number | undefined
  /** The hunt ends with this level, and by default has no time limit. With level 0, it uses up a given limit. */
  readonly level?: HuntLevel | undefined
  /** The time limits of the search and of minimizing, ms; the defaults depend on the backend. */
  readonly budgetMs?: number | undefined
  readonly shrinkMs?: number | undefined
  /** The number of runs for minimizing. It replaces `shrinkMs`. */
  readonly shrinkRuns?: number | undefined
  /** Also save the minimized run to this findings folder. */
  readonly keep?: string | undefined
  /** The folders with known findings. Default: `keep`, and `findings` beside the test file. */
  readonly findings?: readonly string[] | undefined
  /** The faults that the hunt must not draw. */
  readonly withoutFaults?: readonly string[] | undefined
}

/** Opens the hunt and passes it to `use`. @throws UsageError before any run starts */
export const withHunt = async <T>(
  request: HuntRequest,
  context: CommandContext,
  use: (opened: OpenedHunt) => Promise<T>,
): Promise<T> => {
  const { runs: maxRuns, keep } = request
  const { store, printLine, signal } = context
  const found = await loadGivenSystem(request)
  const { catalog } = found
  const open = await specifyHunt(request, found, context)
  const backend = backends[open.backend]
  const level = request.level === 0 || (backend.recordsEvents && !hasUserSchedule(open)) ? request.level : undefined
  if (request.level !== level)
    context.warn('levels need virtual time and no schedule of your own; hunting for a time instead')
  const allMs = request.budgetMs ?? ((maxRuns ?? level) === undefined ? backend.hunt.budgetMs : Infinity)
  const isBudgetOpen = (request.budgetMs ?? maxRuns) === undefined && !level
  const session = { title: `schism hunt ${open.system}`, runs: [open] }
  return withExecutors(context, session, async (execution) => {
    const begun = monotonicMs()
    execution.queue?.withdrawAfter(allMs)
    const abilities = await findHuntAbilities(open, found, execution, context)
    const hunt = { ...open, ...omitUndefined({ abilities }) }
    // Generating a run also makes invalid settings throw before any run starts.
    const isApplication = testsApplication(drawRun(hunt, 1, catalog))
    const {
      findings = [locateDefaultFindings(hunt), ...(keep && !keep.endsWith('.json') ? [join(keep, hunt.system)] : [])],
    } = request
    const known = hunt.expect === undefined ? loadKnownFindings(findings, hunt, found) : []
    const { excuse } = new KnownFindings(known, { ...context, ...execution, budgetMs: isBudgetOpen ? Infinity : allMs })
    const demand = deriveRunRequirements(found, hunt)
    const trial = (await needsTrial(request, hunt, found, context))
      ? await executeTrial(planTrial(request, hunt, catalog), demand, execution.local, context)
      : undefined
    if (trial?.fallback) {
      await execution.local.close()
      return withHunt({ ...request, parameters: { ...request.parameters, backend: trial.fallback } }, context, use)
    }
    for (const remark of found.remarks) printLine(remark)
    const knowledge = new Knowledge(hunt, catalog)
    return use({
      ...execution,
      hunt,
      backend: backend.name,
      catalog,
      known,
      excuse,
      level,
      isBudgetOpen,
      isApplication,
      store,
      trialCost: trial?.cost,
      replicaAdvice: found.suggestReplicas?.(hunt.nodes!),
      printLine,
      signal,
      maxRuns: maxRuns ?? Infinity,
      budgetMs: isBudgetOpen && level === 0 ? 0 : allMs - (monotonicMs() - begun) + (trial?.tookMs ?? 0),
      shrinkMs: request.shrinkMs ?? backend.hunt.shrinkMs,
      minimize: (violation, effort, limitMs) =>
        minimize(violation, {
          executor: isQuick(backend.name) ? execution.local : execution.executor,
          catalog,
          excuse,
          limitMs,
          maxRuns: request.shrinkRuns,
          effort,
          mayPlace: knowledge.policy.hasLevelZero ? (fault) => knowledge.mayPlace(fault) : undefined,
          similarRuns: generateSmallerRuns(hunt, violation.run, catalog),
          findings: keep && resolve(keep),
          hunted: hunt.faults
            ? { faults: [...hunt.faults] }
            : hunt.withoutFaults && { withoutFaults: [...hunt.withoutFaults] },
          printLine,
          signal,
        }),
    })
  })
}

/**
 * Hunts use virtual time by default. The user's own servers, and scripts in the engine, move to real time if they fail
 * a trial.
 */
const needsTrial = async ({ parameters }: HuntRequest, hunt: Hunt, found: ResolvedSystem, context: CommandContext) => {
  // With the workers of a queue, this machine need not be able to run anything.
  if (parameters.backend !== undefined || context.queueAddress) return false
  const hasOwnServers = hunt.userSystem !== undefined && found.source !== undefined
  return (hasOwnServers && backends[hunt.backend].runsImages === 'on-host') || isScriptInEngine(found, hunt.backend)
}

/** Where it can, the trial is the hunt's first sample. The hunt then repeats it from memory, and keeps its snapshot. */
const planTrial = ({ parameters: { seed = 1 } }: HuntRequest, hunt: Hunt, catalog: Catalog): Job => {
  const { run, isSmall } = createChooser(hunt, { nextSeed: seed }, catalog).next()
  return isSmall ? toBranchJob(run, true) : shortenToTrial(run)
}

/** A finding as the plan brings its workload, its options and its parameters, as it does for a test. */
const withFinding = (request: HuntRequest, system: ResolvedSystem, warn: (line: string) => void): HuntRequest => {
  if (request.planFile === undefined || readFinding(request.planFile) === undefined) return request
  const {
    options,
    seed: _,
    backend: __,
    faults: ___,
    ...all
  } = makeRequest({ ...request, system, backend: 'sim', warn })
  const replayed = Object.entries(all).filter(([name]) => Object.hasOwn(runParameters, name))
  return { ...request, options, parameters: { ...Object.fromEntries(replayed), ...request.parameters } }
}

/** @throws UsageError if the hunt would draw a workload that lacks one of the options */
const requireOptionsOfAllWorkloads = ({ parameters, options }: HuntRequest, { system, catalog }: ResolvedSystem) => {
  const drawn = parameters.workload ? [] : supportedWorkloads(system, catalog, { ...parameters, options })
  for (const option of Object.keys(options).filter((name) => !Object.hasOwn(system.options, name))) {
    const having = drawn.filter((name) => {
      const declared = catalog.workloads.get(name)!.options
      return Object.keys(normalizeSettle({ [option]: '' }, declared)).every((one) => Object.hasOwn(declared, one))
    })
    if (having.length > 0 && having.length < drawn.length)
      throw new UsageError(`--option ${option}: not every workload has it; name one of ${having.join(', ')}`)
  }
}

/** Completes a request with the system's own parameters, and chooses the backend. */
export const specifyHunt = async (
  written: HuntRequest,
  found: ResolvedSystem,
  { printLine: remark, signal }: Pick<CommandContext, 'printLine' | 'signal'>,
): Promise<Hunt> => {
  const { catalog } = found
  const request = withFinding({ ...written, parameters: parseParameters(written.parameters, catalog) }, found, remark)
  requireOptionsOfAllWorkloads(request, found)
  const { seed: _, backend: asked, workload, ...given } = request.parameters
  const { planFile, options } = request
  const { faults: withoutFaults = [], shortForms = [] } = parseParameters(
    { faults: request.withoutFaults ?? [] },
    catalog,
  )
  const placed = shortForms.find(({ parts }) => parts.length > 0)
  if (placed) throw new UsageError(`--without-faults ${formatFault(placed)}: expected only the name of a fault`)
  const hasSchedule = findScheduleSource(planFile, given) !== undefined
  if (withoutFaults.length > 0 && hasSchedule)
    throw new UsageError('--without-faults: found it together with faults or a plan, expected only one of them')
  const usual = found.parameters?.(given) ?? {}
  const { faults, shortForms: __, ...own } = usual
  const kept = listFaultChoices(usual).filter(({ name }) => !withoutFaults.includes(name))
  const parameters = { ...own, ...(faults && !hasSchedule && toFaultParameters(kept)), ...given }
  const name = workload && resolveWorkloadName(workload, catalog)
  const specify = (backend: BackendName): Hunt => ({
    ...found.spec,
    timeLimitS: backends[backend].hunt.timeLimitS,
    ...parameters,
    ...omitUndefined({
      planFile,
      withoutFaults: withoutFaults.length > 0 ? withoutFaults : undefined,
      workload: name,
      workloadFile: catalog.workloads.get(name ?? '')?.file,
    }),
    backend,
    options: hideOptions({ ...found.spec, workload: name, options }, catalog).options,
  })
  const demand = deriveRunRequirements(found, parameters)
  const preferences = {
    asked,
    prefersSimulation: () => true,
    prefersVirtualTime: true,
    remark,
    building: { progress: remark, signal },
  }
  // A hunt that draws its own schedules keeps to the abilities of its backend.
  if ((planFile ?? parameters.template) === undefined) return specify(await chooseBackend(demand, preferences))
  const plan = (backend: BackendName) => ({ run: drawRun(specify(backend), 1, catalog) })
  return specify((await planOnBackend(demand, preferences, plan)).run.backend)
}

/**
 * Finds the fault-injection abilities that the hunt can use; undefined for a simulation.
 * @throws EnvironmentError if neither this machine nor a worker can run containers
 */
const findHuntAbilities = async (
  hunt: Hunt,
  found: ResolvedSystem,
  { queue }: Executors,
  { printLine, signal }: CommandContext,
): Promise<readonly string[] | undefined> => {
  const backend = backends[hunt.backend]
  if (!backend.runsProcesses) return undefined
  const ofWorkers = backend.probeAbilities ? await queue?.awaitAbilities(backend.name, signal) : undefined
  signal.throwIfAborted()
  if (ofWorkers?.length === 0)
    throw new EnvironmentError('no worker that can run containers has joined within the budget')
  return findAbilities(found, backend, hunt.faults, { progress: printLine, signal }, ofWorkers)
}
