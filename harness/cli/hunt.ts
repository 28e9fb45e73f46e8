/**
 * `schism hunt`: plays many seeded runs until one violates the model, and minimizes that run. Reference systems are
 * simulated, all others run in containers.
 */

import { cpus } from 'node:os'
import { resolve } from 'node:path'
import chalk from 'chalk'
import { defined } from '../../results/defined.ts'
import { type RunSpec, usualValue } from '../../results/run-spec.ts'
import type { Catalog } from '../catalog.ts'
import { JUnitFile, junitOption, recordHunt } from '../ci/junit-file.ts'
import { monotonicMs } from '../clock.ts'
import { requireEngine } from '../cluster/docker/require-engine.ts'
import { type ExitCode, exitCodes, UsageError } from '../errors.ts'
import { ContainerPlayers } from '../hunt/container-players.ts'
import { findContainerTarget, minimizeExactly, minimizeInContainers } from '../hunt/containers.ts'
import { describeCounts, describeCoverage, toJsonDocument } from '../hunt/coverage.ts'
import { FocusChooser } from '../hunt/focus.ts'
import { type HuntOptions, type HuntResult, hunt } from '../hunt/hunt.ts'
import { type KeptRun, keepRun, type MinimizedViolation } from '../hunt/keep.ts'
import { minimizeViolation } from '../hunt/minimize.ts'
import { Players } from '../hunt/players.ts'
import { shrink } from '../hunt/shrink.ts'
import { describeSize, measureRun } from '../hunt/size.ts'
import { drawSmallerTrials, drawTrial, type HuntTarget } from '../hunt/trial.ts'
import type { Violation } from '../hunt/violation.ts'
import type { Budget } from '../judge/limits.ts'
import { applyExpectation, type CommandResult } from '../judge/verdict-exit.ts'
import { describeShare } from '../judge/violation-share.ts'
import { nameWorkload } from '../run/plan.ts'
import { Progress } from '../run/progress.ts'
import {
  canSimulate,
  createMachine,
  looksLikeFile,
  type ResolvedSystem,
} from '../user-systems/resolve.ts'
import {
  type Arguments,
  budgetOptions,
  type Command,
  parseOptionValues,
  storeOption,
  valueOption,
} from './command.ts'
import { parseParameters, runOptions } from './run-options.ts'
import { loadSystem, systemOptions } from './system-options.ts'

const MOST_SEEDS = 2 ** 31

/** Defaults of simulated hunts, and of those in containers, where each run takes half a minute. */
const DEFAULTS = {
  simulation: { budgetMs: 60_000, shrinkMs: 60_000, timeLimitS: 10 },
  containers: { budgetMs: 600_000, shrinkMs: 300_000, timeLimitS: 20 },
  machine: { budgetMs: 1_800_000, shrinkMs: 900_000, timeLimitS: 8 },
  programs: { budgetMs: 120_000, shrinkMs: 120_000, timeLimitS: 8 },
} as const
/** Time limit for each check. */
const CHECK_MS = 60_000

/** Run parameters that a hunt accepts, with their defaults. */
const PARAMETERS = {
  workload: 'random for each run',
  faults: 'random for each run',
  cluster: 'sim for reference systems, otherwise docker',
  nodes: 'random for each run',
  timeLimitS: '10s, in containers 20s; a few seconds without faults follow',
  systemVersion: usualValue('systemVersion'),
  image: usualValue('image'),
  expect: undefined,
} as const

export const huntCommand: Command = {
  command: 'hunt [system]',
  describe: 'search for bugs: play many runs and minimize the first violation',
  positional: {
    system: {
      describe:
        'system (see "schism list"), or a file such as ./my-system.ts; reference systems are simulated',
    },
  },
  options: {
    ...systemOptions,
    bug: valueOption('seeded bug to build in'),
    seeds: valueOption('range of seeds, such as 1..1000; default: 1 and up'),
    jobs: valueOption('runs at the same time; default: one per core, in containers 1'),
    ...runOptions(PARAMETERS),
    all: { type: 'boolean', describe: 'continue after a violation, and count them' },
    option: valueOption('name=value: option of the system or the workload', {
      array: true,
      alias: 'o',
    }),
    shrink: valueOption(
      'time limit for minimizing the violation; default: 60s, in containers 5m, in the vm 15m',
    ),
    keep: valueOption('save the minimized run to this findings folder (results/findings)'),
    store: storeOption,
    ...budgetOptions,
    budget: valueOption(
      'time limit for the hunt, and for each check; default: 60s, in containers 10m, in the vm 30m, with --seeds none',
    ),
    junit: junitOption,
  },
  examples: [
    ['hunt raft --bug RA3 --budget 60s', 'a stale read, minimized to a few operations and faults'],
    ['hunt raft --seeds 1..1000', 'a thousand runs of the correct build'],
    ['hunt raft --bug RA3 --keep results/findings', 'save it as a finding, as a regression test'],
    ['hunt etcd --faults partition,kill', 'ten minutes of runs in containers'],
  ],
  run: huntForBugs,
}

async function huntForBugs(args: Arguments, signal: AbortSignal): Promise<ExitCode> {
  const found = await loadSystem(args)
  const { catalog } = found
  const given = parseParameters(args, Object.keys(PARAMETERS) as (keyof typeof PARAMETERS)[])
  const { target, defaults } = await parseTarget(args, given, found)
  const seeds = parseSeeds(args.text('seeds'))
  const budgetMs = args.durationMs('budget')
  const { expect } = given
  // Reports an impossible hunt before any run starts.
  drawTrial(target, seeds.from, catalog)
  const junit = args.text('junit')
  const file = junit === undefined ? undefined : new JUnitFile(junit)
  const progress = new Progress(args.flag('quiet') || args.flag('json') ? 'quiet' : 'loud')
  for (const remark of found.remarks) progress.printLine(remark)
  const shared = {
    ...{ catalog, target, progress, signal },
    store: resolve(args.text('store')!),
    budget: { budgetMs: budgetMs ?? CHECK_MS, memoryBytes: args.bytes('memory')! },
    shrinkMs: args.durationMs('shrink') ?? defaults.shrinkMs,
    findings: args.text('keep') === undefined ? undefined : resolve(args.text('keep')!),
    jobs: args.whole('jobs', 1, 256),
    hasSeeds: seeds.to < MOST_SEEDS,
  }
  const { players, settle } =
    target.containers === undefined
      ? prepareSimulation(shared)
      : await prepareContainers(shared, found)
  let printedAt = monotonicMs()
  const hunted = await hunt({
    players,
    seeds,
    budgetMs: budgetMs ?? (shared.hasSeeds ? Number.POSITIVE_INFINITY : defaults.budgetMs),
    until: args.flag('all') ? 'end' : 'violation',
    signal,
    progress: (now) => {
      if (monotonicMs() - printedAt < 5000) return
      printedAt = monotonicMs()
      progress.printLine(describeCounts(now))
    },
  })
  const kept = await settle(hunted)
  const { code, message } = settleHunt(hunted, kept, { seeds, expect, signal })
  file?.write([recordHunt(hunted, kept, { target, expect, code })], code)
  if (args.flag('json')) console.log(JSON.stringify(toJsonDocument(hunted, kept), null, 2))
  else {
    if (kept !== undefined) console.log(`${kept.reportText.text}\n`)
    printResults(hunted, kept)
    if (message !== undefined) console.log(message)
  }
  return code
}

interface HuntSettings {
  readonly catalog: Catalog
  readonly target: HuntTarget
  readonly progress: Progress
  readonly store: string
  /** Limits of each check. */
  readonly budget: Budget
  /** Time limit for minimizing, ms. */
  readonly shrinkMs: number
  readonly findings: string | undefined
  readonly jobs: number | undefined
  /** Whether the user chose the seeds. */
  readonly hasSeeds: boolean
  readonly signal: AbortSignal
}

interface PreparedHunt {
  readonly players: HuntOptions['players']
  /** Minimizes the violation, if any, and saves it. */
  readonly settle: (hunted: HuntResult) => Promise<KeptRun | undefined>
}

const prepareSimulation = (settings: HuntSettings): PreparedHunt => {
  const { catalog, target, store, budget, findings, jobs = cpus().length, signal } = settings
  const chooser = settings.hasSeeds ? undefined : new FocusChooser()
  const players = new Players(target, jobs, signal, chooser)
  const settle = async (hunted: HuntResult): Promise<KeptRun | undefined> => {
    const found =
      hunted.violation && (await minimize(hunted, hunted.violation, { ...settings, players }))
    await players.close()
    return found && keepRun(found, { catalog, store, budget, ...defined({ findings }) })
  }
  return { players, settle }
}

const prepareContainers = async (
  settings: HuntSettings,
  found: ResolvedSystem,
): Promise<PreparedHunt> => {
  const { isMachine } = settings.target.containers!
  const { progress, jobs: threads = isMachine ? cpus().length : 1 } = settings
  const printLine = progress.printLine.bind(progress)
  const machine = isMachine && (await createMachine(found, { progress: printLine }))
  const cluster = machine ? { createEnvironment: () => machine } : found.cluster
  const players = new ContainerPlayers({ ...settings, threads, printLine, ...cluster })
  const settle = async (hunted: HuntResult): Promise<KeptRun | undefined> => {
    const { violation } = hunted
    try {
      if (violation === undefined) return undefined
      printLine(`seed ${violation.run.seed} violates the model; minimizing`)
      const reduce = isMachine ? minimizeExactly : minimizeInContainers
      return await reduce(hunted, violation, { ...settings, players })
    } finally {
      await players.close()
    }
  }
  return { players, settle }
}

/** Prints the size of the minimized run, if any, and the coverage of the hunt. */
const printResults = (hunted: HuntResult, kept: KeptRun | undefined): void => {
  if (kept !== undefined) {
    const { before, after } = kept.record
    console.log(`minimized: ${describeSize(before)} -> ${describeSize(after)}`)
    if (kept.repeated !== undefined)
      console.log(describeShare(kept.repeated, 'the minimized run showed the anomaly'))
    if (kept.finding !== undefined) console.log(`saved to ${kept.finding}`)
  }
  console.log(describeCounts(hunted))
  for (const line of describeCoverage(hunted)) console.log(line)
  const failed = hunted.trials.find(({ outcome }) => outcome === 'failed')
  if (failed !== undefined) console.log(chalk.yellow(`seed ${failed.seed} failed: ${failed.says}`))
}

interface Asked {
  readonly seeds: { readonly from: number; readonly to: number }
  readonly expect: string | undefined
  readonly signal: AbortSignal
}

/** A violation outranks everything, then an interrupt, then a failed run. */
const settleHunt = (
  { trials }: HuntResult,
  kept: KeptRun | undefined,
  { seeds, expect, signal }: Asked,
): CommandResult => {
  if (kept !== undefined) return applyExpectation(kept.verdict, expect)
  if (signal.aborted) return { code: exitCodes.interrupted }
  if (trials.some(({ outcome }) => outcome === 'failed')) return { code: exitCodes.environment }
  if (expect !== undefined)
    return { code: exitCodes.unknown, message: 'expected a violation, found none' }
  const wanted = seeds.to - seeds.from + 1
  if (seeds.to < MOST_SEEDS && trials.length < wanted) {
    const message = `ran ${trials.length} of ${wanted} seeds before the time limit (--budget)`
    return { code: exitCodes.unknown, message }
  }
  return { code: trials.length === 0 ? exitCodes.unknown : exitCodes.valid }
}

const parseTarget = async (
  args: Arguments,
  { workload, faults, nodes, timeLimitS, systemVersion, image, cluster }: Partial<RunSpec>,
  found: ResolvedSystem,
) => {
  // Threads can only load systems of the catalog.
  const isSimulated =
    canSimulate(found, cluster === 'sim' ? '--cluster sim' : undefined) &&
    (cluster ?? 'sim') === 'sim' &&
    ![args.text('system'), workload].some((word) => looksLikeFile(word ?? ''))
  if (!isSimulated && found.cluster === undefined) await requireEngine()
  if (args.texts('hosts').length > 0 && args.text('jobs') !== undefined)
    throw new UsageError(
      '--jobs: cannot be combined with --hosts, because runs would disturb each other',
    )
  if (cluster !== undefined && found.cluster !== undefined)
    throw new UsageError(`--cluster: cannot be combined with ${found.words[0]}`)
  const real = cluster === 'vm' ? 'machine' : 'containers'
  const defaults = DEFAULTS[isSimulated ? 'simulation' : args.text('program') ? 'programs' : real]
  const target: HuntTarget = {
    system: found.name,
    options: { ...parseOptionValues(args.texts('option')), ...defined({ bug: args.text('bug') }) },
    timeLimitS: timeLimitS ?? defaults.timeLimitS,
    ...defined({
      workload: workload && nameWorkload(workload, found.catalog),
      nodes,
      faults,
      systemVersion,
      image,
    }),
    ...(isSimulated
      ? {}
      : { containers: await findContainerTarget(found, faults, cluster === 'vm') }),
  }
  return { target, defaults }
}

const parseSeeds = (text = `1..${MOST_SEEDS}`): { readonly from: number; readonly to: number } => {
  const [, from, to] = /^(\d+)(?:\.\.(\d+))?$/.exec(text) ?? []
  if (from === undefined)
    throw new UsageError(`--seeds ${text}: expected FROM..TO, such as 1..1000`)
  const seeds = { from: Number(from), to: Number(to ?? from) }
  if (seeds.to < seeds.from)
    throw new UsageError(`--seeds ${text}: the end is smaller than the start`)
  return seeds
}

interface MinimizeOptions extends HuntSettings {
  readonly players: Players
}

/** Minimizes the run, or another one with the same anomaly. */
const minimize = async (
  hunted: HuntResult,
  first: Violation,
  { catalog, target, players, progress, shrinkMs, signal }: MinimizeOptions,
): Promise<MinimizedViolation> => {
  const begun = monotonicMs()
  // An interrupt ends the search; what was found by then is kept.
  const now = (): number => (signal.aborted ? Number.POSITIVE_INFINITY : monotonicMs())
  const findViolation = players.findViolation.bind(players)
  const smaller = drawSmallerTrials(target, first.run, catalog)
  const found = await minimizeViolation(first, {
    now,
    limitMs: shrinkMs,
    shrink: (violation, until) => shrink(violation, { catalog, findViolation, now, until }),
    findNext: (until) => findViolation(smaller, first.proof.anomaly.type, () => now() >= until),
    progress: (violation) =>
      progress.printLine(
        `seed ${violation.run.seed} violates the model (${describeSize(measureRun(violation))}); minimizing`,
      ),
  })
  progress.printLine(describeSize(measureRun(found.smallest)))
  return { hunted, ...found, shrinkMs: monotonicMs() - begun }
}
