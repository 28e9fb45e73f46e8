/**
 * Checks a job queue that delivers at least once. Each key is one group of jobs. Its last read has the state of each
 * job, and the journal of what the workers did. `safety.ts` explains why a job may run twice.
 *
 * - `lost`: an accepted job never succeeded, and the library no longer has it, or calls it completed.
 * - `unfinished`: a job is still pending a grace period after it could have run, and after the last success of any job.
 * - `failed`: the library gave up on a job that it should have completed or retried.
 * - `phantom`: a job ran that nobody had added, or whose add failed. `dropped`: a job was rejected without a reason.
 * - `ran-after-completion`, `ran-after-removal`, `ran-after-cancellation`, `changed-outcome`: a final state was not
 *   final.
 * - `ran-early`: a job started before its delay had passed.
 * - `concurrent-runs`: a job ran twice at once under valid claims. `claimed-twice`: its attempts began in the wrong
 *   order.
 * - `over-limit`, `out-of-order`, `not-unique`: the group broke its rule.
 *
 * O(jobs² + runs²) for each group.
 */

import type { Checker, CheckerPlugin } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { withRules } from '../../core/rule.ts'
import { jobQueueRules } from '../../rules/work.ts'
import { defineOptions } from '../../shared/checker-options.ts'
import { findClockShiftMs, hasClockFault } from '../../shared/clock-shift.ts'
import { readEpisodes } from '../../shared/fault-events.ts'
import { graceOption } from '../../shared/lifetime.ts'
import { defineRuleChecker, type RuleContext } from '../../shared/rules.ts'
import type { JobQueueCall, JobReport } from './calls.ts'
import { describeEffects } from './effects.ts'
import { listOutstandingJobs, readJobs } from './jobs.ts'
import { checkSafety, type Group, isContended } from './safety.ts'
import { isJobReport, jobCallShapes } from './shapes.ts'
import { countSituations } from './situations.ts'

/** The default grace period. It is long, because a claim must expire before another worker can take the job. */
export const JOB_GRACE_MS = 20_000

/** When a job last succeeded, on the clock of the effects. A queue that still works off its backlog is not stuck. */
const findLastSuccessMs = (history: History): number => {
  let last = -Infinity
  for (const { invoke, completion, outcome } of history.operations()) {
    const report = completion?.value as JobReport | null | undefined
    if (invoke.f !== 'read' || outcome !== 'ok' || !report || !isJobReport(report)) continue
    for (const { type, value, ms } of report.effects) if (type === 'end' && value.ok) last = Math.max(last, ms)
  }
  return last
}

interface Surroundings {
  readonly graceMs: number
  readonly lastSuccessMs: number
  readonly trustsClocks: boolean
  readonly clockShiftMs: number
  /** For each mode: whether a group could have broken its rule. */
  readonly contendedByMode: Map<string, boolean>
}

/** @returns the reason for an unknown verdict */
const judgeGroup = (context: RuleContext<JobQueueCall>, around: Surroundings): string | undefined => {
  const { graceMs, lastSuccessMs, trustsClocks, clockShiftMs, contendedByMode } = around
  const updates = context.updates.filter(({ outcome }) => outcome === 'ok')
  const read = context.reads.at(-1)
  // An add that timed out may have created a job.
  const mayHaveJobs = context.updates.some(({ outcome }) => outcome !== 'fail')
  if (read === undefined) return mayHaveJobs ? 'no read shows how its jobs ended' : undefined
  const report = read.value
  context.meter.step()
  const jobs = readJobs(report, context.updates)
  const flag: Group['flag'] = (type, summary, ...involved) => {
    const proof = context.updates.filter(({ value }) => involved.some(({ id }) => id === value.job))
    context.report(type, `in the mode ${report.mode}, ${summary}`, ...proof, read)
    context.explain(type, () => describeEffects(report, involved))
  }
  const group: Group = { report, jobs, trustsClocks, flag }
  checkSafety(group)
  contendedByMode.set(report.mode, contendedByMode.get(report.mode) || isContended(group))
  for (const [stat, times] of Object.entries(countSituations(group))) context.count(stat, times)

  const isAfter = (ms: number) => updates.every((update) => context.isOverdue(update, read, ms))
  // A correct library holds a job back for its delay, for the lease of a dead worker, and until a shifted clock says
  // that it is due.
  const heldMs = Math.max(0, ...jobs.map((job) => job.maxDelayMs)) + report.leaseMs + clockShiftMs
  const isOverdue = updates.length > 0 && isAfter(heldMs + graceMs) && report.ms - lastSuccessMs >= graceMs
  const open = listOutstandingJobs(report, jobs)
  for (const job of open) {
    const state = report.states[job.id]
    if (report.rules.merges !== undefined) {
      if (isOverdue) flag('lost', `no run that began after the add of job ${job.id} has done its work`, job)
    } else if (state === 'pending') {
      if (isOverdue)
        flag('unfinished', `job ${job.id} is still pending, and no job has succeeded for ${graceMs / 1000} s`, job)
    } else if (state !== undefined && state !== 'failed' && isAfter(0))
      flag('lost', `job ${job.id} is ${state}, although no run of it has succeeded`, job)
  }
  const unseen = updates.find(
    ({ f, value }) => f === 'add' && !jobs.some(({ id, accepted }) => id === value.job && accepted),
  )
  if (unseen !== undefined) return `the last read lacks ${context.name(unseen)}`
  const [job] = open
  if (job === undefined) return undefined
  const unended = `no read shows how job ${job.id} ended`
  if (report.states[job.id] !== 'pending' && report.rules.merges === undefined) return unended
  return heldMs > graceMs
    ? `${unended}; delays, leases and clock faults may hold it for ${Math.ceil(heldMs / 1000)} s; raise settle, or shorten them`
    : `${unended}; lower the rate, or raise settle`
}

/** Names what at-least-once delivery allows, but a reader of a valid verdict would not expect. */
const describeRetries = (
  history: History,
  { runs, abortedRuns, runsAfterSuccess }: Readonly<Record<string, string | number>> = {},
): readonly string[] => {
  if (readEpisodes(history).length === 0)
    return runsAfterSuccess
      ? [`${runsAfterSuccess} of ${runs} runs repeated a job that had succeeded, although no fault was injected`]
      : []
  return abortedRuns === 0 ? ['no worker died in the middle of a job, so the return of such a job was not tested'] : []
}

export const createJobQueueChecker = (graceMs: number): Checker =>
  withRules(Object.values(jobQueueRules), (history, limits) => {
    const trustsClocks = !hasClockFault(history)
    const contendedByMode = new Map<string, boolean>()
    const lastSuccessMs = findLastSuccessMs(history)
    const clockShiftMs = findClockShiftMs(history)
    const around = { graceMs, lastSuccessMs, trustsClocks, clockShiftMs, contendedByMode }
    const check = defineRuleChecker<JobQueueCall>('job-queue', jobCallShapes, (group) => judgeGroup(group, around))
    const verdict = check(history, limits)
    const idleModes = [...contendedByMode.keys()].filter((mode) => !contendedByMode.get(mode))
    const idle = `too few jobs were unfinished at once to test the rule of ${idleModes.join(', ')}`
    const notes = [
      ...(idleModes.length > 0 ? [idle] : []),
      ...(verdict.valid === true ? describeRetries(history, verdict.stats) : []),
      ...(trustsClocks ? [] : ['overlaps, order and delays were not judged, because clock faults can expire claims']),
    ]
    const common = { ...verdict, ...(notes.length > 0 && { notes }) }
    if (verdict.valid !== true) return common
    const vacuous = (reason: string) => ({ ...common, valid: 'unknown', code: 'vacuous', reason }) as const
    if (!verdict.stats?.[trustsClocks ? 'protectedRuns' : 'runs'])
      return vacuous('no job started within a lease after it was due')
    return idleModes.length === contendedByMode.size ? vacuous(idle) : common
  })

export default {
  summary: 'every accepted job succeeds, final states are final, and groups keep their limits and order',
  check: createJobQueueChecker(JOB_GRACE_MS),
  configurable: defineOptions({ settle: { ...graceOption.settle, default: JOB_GRACE_MS } }, (given) =>
    createJobQueueChecker(given.settle),
  ),
} satisfies CheckerPlugin
