/** Tries a finding from virtual time under other conditions, so that the report can say what it depends on. */

import { formatAge } from '../../../checkers/run/expiry.ts'
import { backendTraits } from '../../../results/contracts/backends.ts'
import { listErrorReasons } from '../../../results/contracts/outcome.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { ExecutedSchedule, PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { monotonicMs } from '../../base/clock.ts'
import type { Executor } from '../../executor/executor.ts'
import { withSeeds } from '../../executor/reproduction.ts'
import type { Policy } from '../policy/policy.ts'
import type { Violation } from './violation.ts'

/** The result of repeating a finding under other conditions. */
export interface ConfirmationResult {
  /** Absent if no run had a verdict. */
  readonly isShown?: boolean
  /** The line for the report. */
  readonly message: string
}

export interface Confirmation {
  /** In containers, or for a program in real time. */
  readonly real: ConfirmationResult
  /** With the disk rules of ext4, if the finding has those of POSIX. */
  readonly ext4?: ConfirmationResult
}

type Runner = Pick<Executor, 'run'>

/** No further run of a trial starts after this time. */
const TRIAL_MS = 30_000
const REAL_RUNS = 3
const EXT4_RUNS = 8

/**
 * Runs seeds until one shows the anomaly. Returns that run's number, or how many runs did not, or why none had a
 * verdict.
 */
const repeat = async (
  spec: RunRecord,
  { anomaly, count, runner, signal }: { anomaly: string; count: number; runner: Runner; signal: AbortSignal },
): Promise<{ readonly isShown: boolean; readonly runs: number } | string> => {
  const end = monotonicMs() + TRIAL_MS
  let runs = 0
  for (const job of withSeeds({ kind: 'test', spec, keep: 'never' }, count)) {
    const { verdict } = await runner.run(job, signal)
    if (verdict.anomalies.some(({ type }) => type === anomaly)) return { isShown: true, runs: runs + 1 }
    const problem = signal.aborted ? 'interrupted' : listErrorReasons(verdict)[0]?.message
    if (problem !== undefined) return runs > 0 ? { isShown: false, runs } : problem.split('\n')[0]!
    runs++
    if (monotonicMs() > end) break
  }
  return { isShown: false, runs }
}

const listAsExecuted = ({ executed }: ExecutedSchedule): PlannedEpisode[] =>
  executed.flatMap((one) =>
    'skipped' in one || one.for <= 0 ? [] : { at: one.at, for: one.for, fault: one.fault, plan: one.plan },
  )

/** The user has not chosen the backend of this trial, so a refusal should not read like a mistake in the command. */
const withoutBackendAdvice = (message: string): string =>
  message.replace(/^--backend \w+: /, 'there, schism ').replace(/; use --backend .*/, '')

const tryInRealTime = async (
  { run, anomaly, executed, result: { activity } }: Violation,
  backend: Policy['confirmsOn'],
  runner: Runner,
  signal: AbortSignal,
): Promise<ConfirmationResult> => {
  const isProgram = !backendTraits[backend].runsImages
  const place = isProgram ? 'in real time' : 'in containers'
  const { for: idleS = 0 } = run.schedule.idle ?? {}
  if (1000 * idleS > TRIAL_MS) return { message: `not tried ${place}: the system must idle for ${formatAge(idleS)}` }
  // In containers, schism cannot infer the leader. The faults hit the nodes that they have hit before, which may not
  // lead this time.
  const episodes = !isProgram && activity?.isLeaderInferred ? listAsExecuted(executed) : run.schedule.episodes
  const spec = { ...run, schedule: { ...run.schedule, episodes }, backend }
  const result = await repeat(spec, { anomaly: anomaly.type, count: REAL_RUNS, runner, signal })
  if (typeof result === 'string') return { message: `not tried ${place}: ${withoutBackendAdvice(result)}` }
  const { isShown, runs } = result
  const message = isShown
    ? `confirmed ${place}: run ${runs} showed it too`
    : `not confirmed ${place}: 0 of ${runs} runs of this minimized schedule showed it, so the schedule may need this exact timing`
  return { isShown, message }
}

const tryOnExt4 = async (
  { run, anomaly }: Violation,
  runner: Runner,
  signal: AbortSignal,
): Promise<ConfirmationResult> => {
  const spec = { ...run, diskRules: 'ext4' } as const
  const result = await repeat(spec, { anomaly: anomaly.type, count: EXT4_RUNS, runner, signal })
  if (typeof result === 'string') return { message: `not tried with the rules of ext4: ${result}` }
  const { isShown, runs } = result
  const message = isShown
    ? `needs only the disk rules of ext4: run ${runs} showed it with them`
    : `needs the disk rules of POSIX: 0 of ${runs} runs showed it with those of ext4`
  return { isShown, message }
}

/** Repeats a finding in containers or in real time, and under the kinder disk rules if it has the harsher ones. */
export const confirmFinding = async (
  violation: Violation,
  { confirmsOn }: Policy,
  runner: Runner,
  signal: AbortSignal,
): Promise<Confirmation> => ({
  ...(violation.run.diskRules === 'posix' && { ext4: await tryOnExt4(violation, runner, signal) }),
  real: await tryInRealTime(violation, confirmsOn, runner, signal),
})
