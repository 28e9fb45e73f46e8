/** What `schism hunt` and `schism campaign` share: the options that describe their runs, and how they minimize. */
import { resolve } from 'node:path'
import { defined } from '../../results/defined.ts'
import type { Conclusion } from '../../results/outcome.ts'
import { parameterNames } from '../../results/run-parameters.ts'
import type { Catalog } from '../catalog.ts'
import { monotonicMs } from '../clock.ts'
import { EnvironmentError } from '../errors.ts'
import { drawRun, drawSmallerRuns, type Hunt } from '../hunt/draw.ts'
import type { SearchOptions } from '../hunt/search.ts'
import type { Effort } from '../minimize/finding.ts'
import { type Minimized, minimize } from '../minimize/minimize.ts'
import type { Violation } from '../minimize/violation.ts'
import { backends } from '../run/backends.ts'
import { nameFiles } from '../run/own-files.ts'
import { nameWorkload } from '../run/plan.ts'
import { nameSchedule } from '../run/request.ts'
import { hideOptions } from '../run/secret-options.ts'
import { chooseCluster, type ResolvedSystem } from '../user-systems/resolve.ts'
import type { Arguments } from './command.ts'
import { createProgress, type Execution, executionOptions, withExecution } from './execution.ts'
import {
  budgetOption,
  minimizeOptions,
  planOption,
  plugInOptions,
  plugInOptionsOf,
  runsOption,
  storeOf,
  storeOption,
} from './shared-options.ts'
import { loadGivenSystem, type systemArgument, systemOptions } from './system-options.ts'

const DRAWN = 'random for each run'

/** A hunt accepts every parameter of a run. These have other defaults than in a test. */
export const huntParameters = {
  ...Object.fromEntries(parameterNames.map((name) => [name, undefined])),
  workload: DRAWN,
  faults: DRAWN,
  nodes: DRAWN,
  rate: DRAWN,
  concurrency: DRAWN,
  placement: DRAWN,
  faultIntervalS: DRAWN,
  cluster: 'sim for reference systems, otherwise docker',
  timeLimitS: '10s; in containers and for programs 20s',
  quietTimeS: 'a few seconds, which are added to the time limit',
  operationTimeoutMs: '2s',
  seed: '1',
}

export const huntOptions = {
  ...systemOptions,
  ...plugInOptions,
  ...planOption,
  ...minimizeOptions,
  runs: runsOption,
  budget: {
    ...budgetOption,
    usually:
      '60s; for programs 5m, in containers 10m, in the vm 30m; none if the number of runs is given',
  },
  ...executionOptions,
  ...storeOption,
}

type HuntArguments = Arguments<typeof systemArgument & typeof huntOptions>

export interface OpenedHunt extends SearchOptions, Execution {
  readonly executor: Execution['executor']
  readonly hunt: Hunt
  readonly catalog: Catalog
  readonly store: string
  /** The time limit for minimizing, ms. */
  readonly shrinkMs: number
  minimize(violation: Violation, effort: Effort, limitMs: number): Promise<Minimized>
}

export interface HuntRequest {
  readonly command: string
  /** Absent: until the time is over. */
  readonly maxRuns: number | undefined
  readonly signal: AbortSignal
}

/** Gives the hunt of the command's options to `use`. @throws UsageError before any run starts */
export const withHunt = async (
  args: HuntArguments,
  { command, maxRuns, signal }: HuntRequest,
  use: (opened: OpenedHunt) => Promise<readonly Conclusion[]>,
): Promise<readonly Conclusion[]> => {
  const found = await loadGivenSystem(args)
  const { catalog } = found
  const open = await parseHunt(args, found)
  const { cluster } = open
  const backend = backends[cluster]
  const allMs = args.budget ?? (maxRuns === undefined ? backend.hunt.budgetMs : Infinity)
  const progress = createProgress(args)
  const printLine = (line: string): void => progress.printLine(line)
  const store = storeOf(args)
  const session = { title: `schism ${command} ${open.system}`, runs: [open], store, progress }
  return withExecution(args, session, async (execution) => {
    const begun = monotonicMs()
    execution.queue?.withdrawAfter(allMs)
    const abilities = await findHuntAbilities(open, found, execution, signal)
    const hunt = { ...open, ...defined({ abilities }) }
    // Reports an impossible hunt before any run starts.
    drawRun(hunt, 1, catalog)
    for (const remark of found.remarks) printLine(remark)
    return use({
      ...execution,
      hunt,
      cluster,
      catalog,
      store,
      printLine,
      signal,
      maxRuns: maxRuns ?? Infinity,
      budgetMs: allMs - (monotonicMs() - begun),
      shrinkMs: args.shrink ?? backend.hunt.shrinkMs,
      minimize: (violation, effort, limitMs) =>
        minimize(violation, {
          executor: backend.isInMemory ? execution.local : execution.executor,
          catalog,
          limitMs,
          effort,
          similarRuns: drawSmallerRuns(hunt, violation.run, catalog),
          findings: args.keep && resolve(args.keep),
          printLine,
          signal,
        }),
    })
  })
}

const parseHunt = async (args: HuntArguments, found: ResolvedSystem): Promise<Hunt> => {
  const { seed: _, cluster: asked, workload, ...parameters } = args.parameters
  const { plan: planFile } = args
  nameSchedule(planFile, parameters)
  const cluster = await chooseCluster(found, asked, () => true)
  const name = workload && nameWorkload(workload, found.catalog)
  return {
    ...found.spec,
    timeLimitS: backends[cluster].hunt.timeLimitS,
    ...nameFiles(parameters, found.catalog),
    ...defined({
      planFile,
      workload: name,
      workloadFile: found.catalog.workloads.get(name ?? '')?.file,
    }),
    cluster,
    options: hideOptions(
      { ...found.spec, workload: name, options: plugInOptionsOf(args) },
      found.catalog,
    ).options,
  }
}

/** Undefined in the simulation. @throws EnvironmentError if neither this machine nor a worker has containers */
const findHuntAbilities = async (
  { cluster, faults }: Hunt,
  found: ResolvedSystem,
  { queue }: Execution,
  signal: AbortSignal,
): Promise<readonly string[] | undefined> => {
  if (cluster === 'sim') return undefined
  const ofWorkers = cluster === 'docker' ? await queue?.awaitAbilities(signal) : undefined
  signal.throwIfAborted()
  if (ofWorkers?.length === 0)
    throw new EnvironmentError('no worker that can run containers has joined within the budget')
  if (cluster === 'docker' && queue === undefined)
    await (await import('../cluster/docker/require-engine.ts')).requireEngine()
  const { findAbilities } = await import('../hunt/abilities.ts')
  return findAbilities(found, cluster, faults !== undefined, ofWorkers)
}
