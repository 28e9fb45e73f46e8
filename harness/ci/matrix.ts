/** Runs a matrix of cases and creates its record. Always ends its worker threads. */
import { availableParallelism, hostname } from 'node:os'
import { join } from 'node:path'
import { type CaseRecord, type CiRecord, ciFiles, countsOf } from '../../results/ci/record.ts'
import { wallTime } from '../clock.ts'
import { exitCodes } from '../errors.ts'
import { Progress } from '../run/progress.ts'
import { version } from '../version.ts'
import type { Case } from './case.ts'
import { CasePool, type PlayCase } from './case-pool.ts'
import type { CiConfig } from './config.ts'
import { Events } from './events.ts'
import { runCases } from './runner.ts'
import { sampleCases } from './sample.ts'
import type { Shard } from './shard.ts'
import { TimeBudget } from './time-budget.ts'
import { worstExitCode } from './verdict.ts'

/** The workers of a queue. */
export interface RemoteCases {
  readonly play: PlayCase
  /** Cases to send at the same time, and cases that workers play at the same time. */
  readonly widthFor: (cluster: Case['cluster']) => number
  readonly slotsFor: (cluster: Case['cluster']) => number
  /** Interrupts the running cases, and takes the others back. */
  readonly stop: () => void
}

export interface Matrix {
  /** The configuration file and its content. */
  readonly source: string
  readonly config: CiConfig
  /** The cases of this shard. */
  readonly cases: readonly Case[]
  /** Number of cases in all shards together. */
  readonly matrix: number
  readonly shard?: Shard
  /** Folder for the record. */
  readonly folder: string
  /** Whether to show progress, and a function that receives each JSON event line. */
  readonly quiet: 'quiet' | 'loud'
  readonly print: (line: string) => void
  /** Absent: the cases run on this machine. */
  readonly remote?: RemoteCases | undefined
  /** Aborts when the user interrupts the run. */
  readonly signal: AbortSignal
}

/** Limits for each check. */
const BUDGET = { budgetMs: 60_000, memoryBytes: 2 ** 31 }

export const playMatrix = async (options: Matrix): Promise<CiRecord> => {
  const { source, config, cases, matrix, shard, folder, remote, signal } = options
  const startedAt = wallTime().toISOString()
  const timeBudget = new TimeBudget(config.budget)
  const cores = availableParallelism()
  const widthFor =
    remote?.widthFor ??
    ((cluster: Case['cluster']) => config.jobs ?? (['sim', 'vm'].includes(cluster) ? cores : 1))
  const slotsFor = remote?.slotsFor ?? widthFor
  const countJobs = () => ({
    ...{ sim: slotsFor('sim'), vm: slotsFor('vm') },
    ...{ docker: slotsFor('docker'), own: slotsFor('own') },
  })
  const ending = AbortSignal.any([signal, timeBudget.end])
  const players = new CasePool(ending, config.jobs ?? cores)
  if (remote) ending.addEventListener('abort', remote.stop)
  const progress = new Progress(options.quiet)
  const events = new Events(folder, () => timeBudget.tookMs(), progress, options.print)
  const part = shard === undefined ? {} : { shard }
  events.emit({ event: 'begin', cases: cases.length, matrix, ...part })
  try {
    const { budget: budgetMs, seed } = config
    const jobs = countJobs()
    const order = budgetMs === undefined ? cases : sampleCases(cases, { seed, budgetMs, jobs })
    const played = await runCases({
      ...{ cases: order, config, timeBudget, signal, folder, widthFor, budget: BUDGET },
      play: (remote ?? players).play,
      store: join(folder, ciFiles.runs),
      emit: events.emit,
    })
    const recordOf = new Map(order.map((one, at) => [one, played[at]!]))
    const records = cases.map((one) => recordOf.get(one)!)
    const left = signal.aborted ? [] : cases.filter((_, at) => records[at]!.result === 'not-run')
    const code = exitCodeOf(records, options)
    events.emit({ event: 'end', code, counts: countsOf(records) })
    const problems = [
      ...(matrix === 0 ? ['the configuration has no cases, so nothing was tested'] : []),
      ...(events.failure === undefined ? [] : [events.failure]),
    ]
    return {
      version: 1,
      schism: version,
      startedAt,
      tookMs: Math.round(timeBudget.tookMs()),
      host: hostname(),
      config: source,
      ...part,
      matrix,
      ...(budgetMs === undefined ? {} : { budgetMs }),
      ...(left.length === 0
        ? {}
        : { neededMs: Math.round(timeBudget.neededMs(left, countJobs())) }),
      problems,
      code: events.failure === undefined ? code : worstExitCode(code, exitCodes.environment),
      cases: [...records],
    }
  } finally {
    timeBudget.close()
    await players.end()
  }
}

/** An empty matrix, or one of which nothing ran, is unknown. A shard may be empty. */
const exitCodeOf = (records: readonly CaseRecord[], { matrix, signal }: Matrix): number => {
  const isVain = records.every(({ result }) => result === 'not-run')
  return worstExitCode(
    ...records.map(({ code }) => code),
    matrix === 0 || (isVain && records.length > 0) ? exitCodes.unknown : exitCodes.valid,
    signal.aborted ? exitCodes.interrupted : exitCodes.valid,
  )
}
