/** Plans the runs that repeat a recorded run, a finding or a known bug. */
import { existsSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { DEFAULT_FINDINGS } from '../../results/contracts/finding.ts'
import { compareMachines } from '../../results/contracts/machine.ts'
import { outcomeOfReason, type Reason } from '../../results/contracts/outcome.ts'
import { omitUndefined } from '../../results/defined.ts'
import { files } from '../../results/store.ts'
import { backends } from '../backends/index.ts'
import { UsageError } from '../base/errors.ts'
import type { RunResult } from '../executor/executor.ts'
import type { Job } from '../executor/job.ts'
import { withSeeds } from '../executor/reproduction.ts'
import { checkFinding } from '../search/guard/check.ts'
import { KnownFindings } from '../search/guard/known.ts'
import type { PlannedFinding } from '../search/guard/plan.ts'
import { FindingMemory } from '../search/memory/fixed.ts'
import { describeDivergence } from '../search/minimize/divergence.ts'
import { compareTraces } from '../search/minimize/traces.ts'
import type { RecordedRun } from '../search/replay/recorded.ts'
import type { Batch, BatchReview } from './batch.ts'
import { adviseOnEvidence, adviseUpdate, loadKnownFindings } from './findings.ts'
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
  const { finding } = recorded
  const seeds = request.seeds === undefined ? undefined : parseSeeds(request.seeds)
  if (seeds && runs !== undefined) throw new UsageError('--runs: cannot be combined with --seeds')
  const run = { ...recorded.run, ...omitUndefined({ expect }) }
  const count = seeds?.count ?? runs ?? 1
  const isExact = backends[run.backend].isDeterministic && seeds === undefined
  const isTraced = isExact && count > 1 && backends[run.backend].isInspectable
  const isChecked = finding !== undefined && (runs ?? seeds) === undefined
  const wishes = { ...(isTraced && { isTraced }), ...(isChecked && { identifiesBuild: true }) }
  const job: Job = { kind: 'replay', spec: run, isPlanned: true, keep: 'always', ...wishes }
  return {
    command: 'replay',
    run,
    jobs: seeds ? withSeeds({ ...job, spec: { ...run, seed: seeds.first } }, count) : Array<Job>(count).fill(job),
    count,
    budgetMs,
    isExact,
    ...(isExact && { review: (results) => compareHistories(recorded, results) }),
    ...(isChecked && { followUp: lookFurther(finding, recorded, budgetMs) }),
  }
}

/** One plan that passes proves no fix, so the calls of the recorded violation are then searched. */
const lookFurther =
  (
    finding: PlannedFinding,
    { file, planFile }: RecordedRun,
    budgetMs: number | undefined,
  ): NonNullable<Batch['followUp']> =>
  async (exact, executor, context) => {
    if (exact.verdict.outcome === 'violation') return undefined
    const options = { ...context, executor, budgetMs }
    const folders =
      file && [finding.run.system, DEFAULT_FINDINGS].includes(basename(dirname(resolve(file)))) ? [dirname(file)] : []
    const others = loadKnownFindings(folders, finding.run, finding.target).filter(
      ({ path }) => resolve(path) !== resolve(file!),
    )
    const { excuse } = new KnownFindings(others, options)
    const memory = new FindingMemory(context.store, others, context.warn)
    const check = await checkFinding(finding, exact, { ...options, excuse, memory })
    if (check.reasons === exact.verdict.reasons) return undefined
    const { state, says, reasons, result } = check
    const lines = [
      `the recorded violation (${finding.rule.type}): ${says}`,
      ...adviseUpdate(check, file),
      ...adviseOnEvidence(check, finding, planFile),
    ]
    const hasPassed = state === 'fixed' || state === 'gone'
    return { result, hasPassed, lines, json: { finding: { state, says } }, reasons }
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
  const { folder, isChanged } = recorded
  const hasHistory = folder !== undefined && !isChanged && existsSync(join(folder, files.history))
  const findDifferences = (from: string | undefined) => ended.flatMap((one) => describeDivergence(from!, one) ?? [])
  const differences = findDifferences(hasHistory ? folder : ended[0]?.folder)
  const identical = ended.length - differences.length
  const total = `${identical} of ${ended.length} replays gave the ${hasHistory ? 'recorded' : 'same'} history, byte for byte`
  const call = compareTraces(ended.map((one) => one.folder!))
  const message = `the replays differ from each other${call === undefined ? '' : `: ${call}`}`
  const inexact: Reason = { code: 'infrastructure', message }
  const { run } = ended[0] ?? {}
  const isElsewhere = differences.length > 0 && run && backends[run.backend].dependsOnMachine
  const elsewhere = isElsewhere ? compareMachines(recorded.machine ?? {}, run.environment) : undefined
  const headline = elsewhere === undefined ? total : `${total}; ${elsewhere}`
  return {
    lines: [...(ended.length > (hasHistory ? 0 : 1) ? [headline] : []), ...differences.slice(0, 1)],
    json: { identical },
    reasons: call !== undefined || findDifferences(ended[0]?.folder).length > 0 ? [inexact] : [],
  }
}
