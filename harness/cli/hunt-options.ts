/** What `schism hunt` and `schism campaign` share: the options that describe their runs, and where these are played. */
import { resolve } from 'node:path'
import type { Options } from 'yargs'
import { defined } from '../../results/defined.ts'
import { type RunSpec, usualValue } from '../../results/run-spec.ts'
import { monotonicMs } from '../clock.ts'
import { requireEngine } from '../cluster/docker/require-engine.ts'
import { EnvironmentError, type ExitCode, exitCodes, UsageError } from '../errors.ts'
import { findContainerTarget } from '../hunt/containers.ts'
import { type Hunter, type HunterSettings, openHunter } from '../hunt/hunter.ts'
import { drawTrial, type HuntTarget } from '../hunt/trial.ts'
import type { Coordinator } from '../queue/coordinator.ts'
import { listSystemFiles } from '../queue/inputs.ts'
import type { ClusterName } from '../queue/protocol.ts'
import { playHuntOn } from '../queue/remote.ts'
import { nameWorkload } from '../run/plan.ts'
import { Progress } from '../run/progress.ts'
import { canSimulate, looksLikeFile, type ResolvedSystem } from '../user-systems/resolve.ts'
import {
  type Arguments,
  budgetOptions,
  parseOptionValues,
  storeOption,
  valueOption,
} from './command.ts'
import { queueOption, withQueueOption } from './queue-option.ts'
import { parseParameters, runOptions } from './run-options.ts'
import { loadSystem, parseSystem, systemOptions } from './system-options.ts'

/** Defaults of simulated hunts, and of those in containers, where each run takes half a minute. */
const DEFAULTS = {
  sim: { budgetMs: 60_000, shrinkMs: 60_000, timeLimitS: 10 },
  docker: { budgetMs: 600_000, shrinkMs: 300_000, timeLimitS: 20 },
  vm: { budgetMs: 1_800_000, shrinkMs: 900_000, timeLimitS: 8 },
  own: { budgetMs: 120_000, shrinkMs: 120_000, timeLimitS: 8 },
} as const
/** Time limit for each check. */
const CHECK_MS = 60_000

/** Run parameters that a hunt accepts, with their defaults. */
const PARAMETERS = {
  workload: 'random for each run',
  promise: usualValue('promise'),
  faults: 'random for each run',
  cluster: 'sim for reference systems, otherwise docker',
  nodes: 'random for each run',
  timeLimitS: '10s, in containers 20s; a few seconds without faults follow',
  systemVersion: usualValue('systemVersion'),
  image: usualValue('image'),
} as const

export const huntedSystem = {
  describe:
    'system (see "schism list"), or a file such as ./my-system.ts; reference systems are simulated',
}

export const huntOptions: Readonly<Record<string, Options>> = {
  ...systemOptions,
  bug: valueOption('seeded bug to build in'),
  jobs: valueOption('runs at the same time; default: one per core, in containers 1'),
  queue: queueOption,
  ...runOptions(PARAMETERS),
  option: valueOption('name=value: option of the system or the workload', {
    array: true,
    alias: 'o',
  }),
  shrink: valueOption(
    'time limit for minimizing a violation; default: 60s, in containers 5m, in the vm 15m',
  ),
  keep: valueOption('save the minimized run to this findings folder (findings)'),
  store: storeOption,
  ...budgetOptions,
}

export interface OpenedHunt extends HunterSettings {
  readonly hunter: Hunter
  readonly coordinator: Coordinator | undefined
  /** The user's files that the runs read. */
  readonly files: readonly string[]
  /** The time that is left for the search, and the limit for minimizing; ms. */
  readonly budgetMs: number
  readonly shrinkMs: number
}

export interface HuntRequest extends Pick<HunterSettings, 'hasSeeds' | 'signal'> {
  readonly command: string
  /** Time limit for the search, ms; absent: the usual one. */
  readonly limitMs: number | undefined
  /** Time limit for each check, ms. */
  readonly checkMs?: number | undefined
}

/** Gives a hunter for the command's options to `use`, and closes it afterwards. @throws UsageError before any run starts */
export const withHunter = async (
  args: Arguments,
  { command, limitMs, checkMs = CHECK_MS, hasSeeds, signal }: HuntRequest,
  use: (opened: OpenedHunt) => Promise<ExitCode>,
): Promise<ExitCode> => {
  const found = await loadSystem(args)
  const given = parseParameters(args, Object.keys(PARAMETERS) as (keyof typeof PARAMETERS)[])
  const cluster = chooseCluster(args, given, found)
  const defaults = DEFAULTS[args.text('hosts') ? 'docker' : cluster]
  const progress = new Progress(args.flag('quiet') || args.flag('json') ? 'quiet' : 'loud')
  const printLine = (line: string): void => progress.printLine(line)
  const keep = args.text('keep')
  const shared = {
    ...{ found, printLine, hasSeeds, signal },
    store: resolve(args.text('store')!),
    budget: { budgetMs: checkMs, memoryBytes: args.bytes('memory')! },
    findings: keep && resolve(keep),
    jobs: args.whole('jobs', 1, 256),
    shrinkMs: args.durationMs('shrink') ?? defaults.shrinkMs,
  }
  const system = { given: parseSystem(args), workload: given.workload, budget: shared.budget }
  const files = [...listSystemFiles(system.given), ...[given.workload ?? ''].filter(looksLikeFile)]
  const describeSession = () => ({
    ...{
      title: `schism ${command} ${found.name}`,
      clusters: [cluster],
      jobs: shared.jobs,
      printLine,
    },
    files,
  })
  return withQueueOption(args, describeSession, async (coordinator) => {
    if (!coordinator && cluster === 'docker') await requireEngine()
    const [begun, allMs] = [monotonicMs(), limitMs ?? defaults.budgetMs]
    coordinator?.withdrawAfter(allMs)
    const ofAll = cluster === 'docker' ? await coordinator?.awaitAbilities(signal) : undefined
    if (signal.aborted) return exitCodes.interrupted
    if (ofAll?.length === 0)
      throw new EnvironmentError('no worker that can run containers has joined within the budget')
    const budgetMs = allMs - (monotonicMs() - begun)
    const target = await parseTarget(
      args,
      { timeLimitS: defaults.timeLimitS, ...given },
      found,
      cluster,
      ofAll,
    )
    // Reports an impossible hunt before any run starts.
    drawTrial(target, 1, found.catalog)
    for (const remark of found.remarks) printLine(remark)
    signal.addEventListener('abort', () => coordinator?.stop('unwanted'))
    const remote = coordinator && playHuntOn(coordinator, cluster, shared.store, system)
    const hunter = await openHunter({ ...shared, target, remote })
    return use({ ...shared, files, budgetMs, target, hunter, coordinator }).finally(hunter.close)
  })
}

const chooseCluster = (
  args: Arguments,
  { workload, cluster }: Partial<RunSpec>,
  found: ResolvedSystem,
): ClusterName => {
  const parallel = ['jobs', 'queue'].find((option) => args.text(option) !== undefined)
  if (args.texts('hosts').length > 0 && parallel !== undefined)
    throw new UsageError(
      `--${parallel}: cannot be combined with --hosts, because runs would disturb each other`,
    )
  if (cluster !== undefined && found.cluster !== undefined)
    throw new UsageError(`--cluster: cannot be combined with ${found.words[0]}`)
  // Threads can only load systems of the catalog.
  const isSimulated =
    canSimulate(found, cluster === 'sim' ? '--cluster sim' : undefined) &&
    (cluster ?? 'sim') === 'sim' &&
    ![args.text('system'), workload].some((word) => looksLikeFile(word ?? ''))
  if (isSimulated) return 'sim'
  return found.cluster ? 'own' : cluster === 'vm' ? 'vm' : 'docker'
}

const parseTarget = async (
  args: Arguments,
  { workload, promise, faults, nodes, timeLimitS, systemVersion, image }: Partial<RunSpec>,
  found: ResolvedSystem,
  cluster: ClusterName,
  ofWorkers: readonly string[] | undefined,
): Promise<HuntTarget> => ({
  system: found.name,
  options: { ...parseOptionValues(args.texts('option')), ...defined({ bug: args.text('bug') }) },
  timeLimitS: timeLimitS!,
  ...defined({
    workload: workload && nameWorkload(workload, found.catalog),
    ...{ promise, nodes, faults, systemVersion, image },
  }),
  ...(cluster !== 'sim' && {
    containers: await findContainerTarget(found, faults, cluster === 'vm', ofWorkers),
  }),
})
