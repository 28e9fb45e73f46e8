/** Minimizes the violation of any recorded run, and stores the smallest run as a finding. */

import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { readJson } from '../../results/archive/read-json.ts'
import { withMigration } from '../../results/contracts/migrations.ts'
import {
  type Conclusion,
  conclusionFromReason,
  deriveConclusion,
  INTERRUPTION,
  VIOLATION,
} from '../../results/contracts/outcome.ts'
import { executedSchedule } from '../../results/contracts/schedule.ts'
import { omitUndefined } from '../../results/defined.ts'
import { readRun } from '../../results/read-run.ts'
import { pluralize } from '../../results/report/text.ts'
import { EXECUTED_FILE, files } from '../../results/store.ts'
import { backends, isQuick } from '../backends/index.ts'
import { monotonicMs } from '../base/clock.ts'
import { UsageError } from '../base/errors.ts'
import { describeResult, type RunResult } from '../executor/executor.ts'
import { judgeRun } from '../judge/judge.ts'
import type { CheckLimits } from '../judge/limits.ts'
import { ExecutorCandidateRunner, type MinimizedFinding, minimize } from '../search/minimize/minimize.ts'
import { withNextSeeds } from '../search/minimize/minimizer.ts'
import { findViolation, type Violation } from '../search/minimize/violation.ts'
import type { RecordedRun } from '../search/replay/recorded.ts'
import { type CommandContext, withExecutors } from './execution.ts'
import { describeMinimizedRun } from './minimized.ts'
import type { HuntRequest } from './open-hunt.ts'

export interface ShrinkResult {
  readonly conclusion: Conclusion
  /** The number of runs needed to reproduce the violation. */
  readonly runs: number
  /** The minimized run; absent if no run reproduced the violation. */
  readonly minimized?: MinimizedFinding
}

/**
 * Reproduces the violation of a recorded run, and minimizes the run.
 * @throws UsageError if the run has no violation; StoreError, EnvironmentError if the result cannot be stored
 */
export const executeShrink = async (
  recorded: RecordedRun,
  { budgetMs, shrinkMs, shrinkRuns, keep }: Pick<HuntRequest, 'budgetMs' | 'shrinkMs' | 'shrinkRuns' | 'keep'>,
  context: CommandContext,
): Promise<ShrinkResult> => {
  const { run, found, anomaly } = recorded
  const { limits, printLine, signal } = context
  if (anomaly === undefined)
    throw new UsageError(`${recorded.folder}: this run has no violation; expected one that has, or a finding`)
  const { hunt } = backends[run.backend]
  const session = { title: `schism shrink ${run.system}`, runs: [run] }
  return withExecutors(context, session, async (execution) => {
    const executor = isQuick(run.backend) ? execution.local : execution.executor
    const begun = monotonicMs()
    const end = begun + (budgetMs ?? hunt.budgetMs)
    const options = { executor, catalog: found.catalog, printLine, signal }
    const stored = await readViolation(recorded, anomaly, limits)
    const { first, runs, last } =
      stored && !recorded.isChanged
        ? { first: stored, runs: 0, last: undefined }
        : await searchViolation(recorded, stored, { ...options, anomaly, end, needsFiles: true })
    if (first === undefined) return { conclusion: concludeMissing(anomaly, runs, last, signal), runs }
    context.onMinimize?.(first)
    const minimized = await minimize(first, {
      ...options,
      limitMs: shrinkMs ?? hunt.shrinkMs,
      maxRuns: shrinkRuns,
      effort: { runs, tookMs: monotonicMs() - begun },
      findings: keep && resolve(keep),
      hunted: recorded.finding?.hunted,
    })
    return { conclusion: VIOLATION, runs, minimized }
  })
}

export const describeShrinkResult = ({ conclusion, minimized }: ShrinkResult, isBrief = false): string =>
  minimized === undefined ? conclusion.reasons[0]!.message : describeMinimizedRun(minimized, isBrief)

/**
 * Reads the violation from the stored files. A simulation is rerun instead, which is faster and shows that it still
 * fails.
 */
const readViolation = async (
  { folder, backend, run: trusted }: RecordedRun,
  anomaly: string,
  limits: CheckLimits,
): Promise<Violation | undefined> => {
  if (folder === undefined || isQuick(backend)) return undefined
  if (![files.run, files.history, EXECUTED_FILE].every((name) => existsSync(join(folder, name)))) return undefined
  const judged = await judgeRun({ path: folder, withActivity: true }, limits, 'report')
  const executed = readJson(join(folder, EXECUTED_FILE), withMigration('executed', executedSchedule))
  // The minimizer executes variants of this run, so use the trusted spec: a finding's run.json may name unvetted code.
  const { id, startedAt, clockOrigin, environment } = readRun(folder)
  const run = { ...trusted, id, startedAt, environment, ...omitUndefined({ clockOrigin }) }
  return findViolation({ ...judged, folder, run, executed, tookMs: 0 }, anomaly)
}

type SearchOptions = ConstructorParameters<typeof ExecutorCandidateRunner>[1] & {
  readonly anomaly: string
  /** No run starts after this time, ms. */
  readonly end: number
}

/** Repeats the run until it shows the anomaly. */
const searchViolation = async ({ run }: RecordedRun, stored: Violation | undefined, options: SearchOptions) => {
  const { anomaly, end } = options
  const candidates = new ExecutorCandidateRunner(anomaly, options)
  const attempts = backends[run.backend].seeds.shrink
  let first: Violation | undefined
  await candidates.execute(
    withNextSeeds(run, attempts),
    () => first !== undefined || monotonicMs() >= end,
    (_, shown) => {
      if (shown && shown.run.seed < (first?.run.seed ?? Infinity)) first = shown
    },
  )
  candidates.removeFoldersExcept(first?.result.folder ?? stored?.result.folder)
  return { first, runs: candidates.count, last: candidates.last }
}

const concludeMissing = (
  anomaly: string,
  runs: number,
  last: RunResult | undefined,
  signal: AbortSignal,
): Conclusion => {
  if (signal.aborted) return deriveConclusion([INTERRUPTION])
  if (last?.verdict.outcome === 'error') return deriveConclusion(last.verdict.reasons)
  const why = last && last.verdict.outcome !== 'valid' ? `; the last one: ${describeResult(last)}` : ''
  return conclusionFromReason('not-reproduced', `no ${anomaly} in ${pluralize(runs, 'run')}${why}`)
}
