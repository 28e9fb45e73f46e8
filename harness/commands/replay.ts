/** Plans the runs that repeat a recorded run, a finding or a known bug. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { omitUndefined } from '../../results/defined.ts'
import { compareMachines, describeOtherMachine } from '../../results/machine.ts'
import { outcomeOfReason, type Reason } from '../../results/outcome.ts'
import type { RunRecord } from '../../results/run.ts'
import { files } from '../../results/store.ts'
import { backends } from '../backends/index.ts'
import { UsageError } from '../base/errors.ts'
import type { Job, RunResult } from '../executor/executor.ts'
import { reproduces, withSeeds } from '../executor/reproduction.ts'
import { describeDivergence } from '../search/minimize/divergence.ts'
import { compareTraces } from '../search/minimize/traces.ts'
import { findNearbySeed, needsNearbySearch, SEEDS_ON_OTHER_MACHINE } from '../search/replay/nearby.ts'
import type { RecordedRun } from '../search/replay/recorded.ts'
import type { Batch, BatchReview } from './batch.ts'
import { parseSeeds } from './ranges.ts'

export interface ReplayRequest {
  /** The types of the expected anomalies, as in the parameters of a run. */
  readonly expect?: string | undefined
  /** How many times to repeat the run with its original seed. Default: 1. */
  readonly runs?: number | undefined
  /** A range such as `1..100`. The recorded schedule is run once with each of these seeds. */
  readonly seeds?: string | undefined
  readonly budgetMs?: number | undefined
}

/** Plans the batch of runs for `schism replay`. @throws UsageError */
export const planReplay = (recorded: RecordedRun, request: ReplayRequest): Batch => {
  const { expect, runs, budgetMs } = request
  const seeds = request.seeds === undefined ? undefined : parseSeeds(request.seeds)
  if (seeds && runs !== undefined) throw new UsageError('--runs: cannot be combined with --seeds')
  const run = { ...recorded.run, ...omitUndefined({ expect }) }
  const count = seeds?.count ?? runs ?? 1
  const isExact = backends[run.backend].isDeterministic && seeds === undefined
  const isTraced = isExact && count > 1 && backends[run.backend].isInspectable
  const job: Job = { spec: run, isPlanned: true, keep: 'always', ...(isTraced && { isTraced }) }
  return {
    command: 'replay',
    run,
    jobs: seeds ? withSeeds({ ...job, spec: { ...run, seed: seeds.first } }, count) : Array<Job>(count).fill(job),
    count,
    budgetMs,
    isExact,
    ...(isExact && reviewExactReplays(recorded, run, request)),
  }
}

/**
 * Compares the histories. On another machine the seed gives another run, so if that misses the violation, other seeds
 * are tried.
 */
const reviewExactReplays = (
  recorded: RecordedRun,
  run: RunRecord,
  { runs, budgetMs }: ReplayRequest,
): Pick<Batch, 'followUp' | 'review'> => {
  const { anomaly, machine, isChanged } = recorded
  const isShown = ({ verdict }: RunResult): boolean => verdict.outcome === 'violation'
  const maySearch = runs === undefined && anomaly !== undefined && !isChanged
  let searched: BatchReview | undefined
  const followUp: Batch['followUp'] = async (own, executor, { printLine, signal }) => {
    const difference = machine && own.run && describeOtherMachine(machine, own.run.environment)
    if (!difference || !needsNearbySearch({ own, isShown })) return own
    printLine(`${difference}; trying other seeds`)
    const outcomes = [own.verdict.outcome]
    const onResult = ({ verdict: { outcome } }: RunResult, seed: number): void =>
      printLine(`run ${outcomes.push(outcome)} of ${SEEDS_ON_OTHER_MACHINE}, seed ${seed}: ${outcome}`)
    const over = AbortSignal.any([signal, ...(budgetMs ? [AbortSignal.timeout(budgetMs)] : [])])
    const search = { run, own, isShown, executor, onResult, seeds: SEEDS_ON_OTHER_MACHINE }
    const seed = await findNearbySeed({ ...search, signal: over })
    const result = seed === undefined ? own : await executor.run({ spec: { ...run, seed }, keep: 'always' }, signal)
    const valid = outcomes.filter((one) => one === 'valid').length
    const isCut = over.aborted && !isShown(result)
    const outcome = isShown(result)
      ? `seed ${run.seed} misses the violation here, but seed ${seed} shows ${reproduces(result.verdict, anomaly) ? 'it' : 'another one'}`
      : `${valid} of ${outcomes.length} seeds are valid here, which does not prove that the violation (${anomaly}) is fixed`
    const message = 'the search for the violation did not finish'
    searched = {
      lines: [`${difference}: ${outcome}`],
      json: { identical: 0, nearbySeeds: outcomes.length },
      reasons: isCut ? [{ code: signal.aborted ? 'interrupted' : 'not-run', message }] : [],
    }
    return result
  }
  return {
    ...(maySearch && backends[run.backend].dependsOnMachine && { followUp }),
    review: (results) => searched ?? compareHistories(recorded, results),
  }
}

/**
 * Compares the histories of deterministic replays. They must all be equal. They also equal the recorded history, unless
 * the code has changed.
 */
const compareHistories = (recorded: RecordedRun, results: readonly RunResult[]): BatchReview => {
  // A replay that failed or was interrupted has no history to compare.
  const ended = results.filter(
    ({ verdict, folder }) => folder !== undefined && verdict.reasons.every((one) => outcomeOfReason(one) === 'unknown'),
  )
  const { folder, isChanged, anomaly } = recorded
  const hasHistory = folder !== undefined && !isChanged && existsSync(join(folder, files.history))
  const findDifferences = (from: string | undefined) => ended.flatMap((one) => describeDivergence(from!, one) ?? [])
  const differences = findDifferences(hasHistory ? folder : ended[0]?.folder)
  const identical = ended.length - differences.length
  const total = `${identical} of ${ended.length} replays gave the ${hasHistory ? 'recorded' : 'same'} history, byte for byte`
  const call = compareTraces(ended.map((one) => one.folder!))
  const message = `the replays differ from each other${call === undefined ? '' : `: ${call}`}`
  const inexact: Reason = { code: 'infrastructure', message }
  // If the anomaly is gone, the history is bound to differ. Omit the count of identical histories, which would look
  // like a failure.
  const isGone =
    hasHistory &&
    anomaly !== undefined &&
    differences.length > 0 &&
    ended.every(({ verdict }) => verdict.outcome === 'valid')
  const { run } = ended[0] ?? {}
  const isElsewhere = differences.length > 0 && run && backends[run.backend].dependsOnMachine
  const elsewhere = isElsewhere ? compareMachines(recorded.machine ?? {}, run.environment) : undefined
  const gone = `the recorded violation (${anomaly}) no longer reproduces`
  const headline = elsewhere === undefined ? (isGone ? gone : total) : `${total}; ${elsewhere}`
  return {
    lines: [...(ended.length > (hasHistory ? 0 : 1) ? [headline] : []), ...differences.slice(0, 1)],
    json: { identical },
    reasons: call !== undefined || findDifferences(ended[0]?.folder).length > 0 ? [inexact] : [],
  }
}
