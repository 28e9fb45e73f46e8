/**
 * Counts how often one group of jobs put each rule to the test. `checkers/rules/work.ts` and the checker's notes read
 * these names.
 */
import { isBefore, type Job } from './jobs.ts'
import { CLOCK_ERROR_MS, type Group, isContended, isWithinJobLease } from './safety.ts'

const wasCancelledWhileRunning = ({ outcomes, runs }: Job): boolean =>
  outcomes.some(
    (outcome) =>
      outcome.value.state === 'cancelled' &&
      runs.some(({ start, end }) => isBefore(start, outcome) && isBefore(outcome, end)),
  )

export const countSituations = (group: Group): Readonly<Record<string, number>> => {
  const { report, jobs, trustsClocks } = group
  const { concurrency, ordered, unique } = report.rules
  const runs = jobs.flatMap((job) => job.runs)
  const countJobs = (isCounted: (job: Job) => unknown): number => jobs.filter(isCounted).length
  const contended = Number(isContended(group))
  // After a clock fault, the rules that depend on leases and delays are not judged.
  const ifClocksHold = (count: number): number => (trustsClocks ? count : 0)
  return {
    jobs: countJobs(({ accepted }) => accepted),
    runs: runs.length,
    protectedRuns: runs.filter(({ job, start }) => isWithinJobLease(group, job, start)).length,
    abortedRuns: runs.filter(({ end }) => end === undefined).length,
    runsAfterSuccess: runs.filter(({ job, start }) => isBefore(job.success, start)).length,
    throws: runs.filter(({ end }) => end?.value.ok === false).length,
    refusals: countJobs(({ isRefused, duplicate }) => isRefused || duplicate),
    outcomes: countJobs(({ outcomes }) => outcomes.length > 0),
    knownCompletions: countJobs(({ outcomes }) => outcomes.some(({ value }) => value.attempt !== undefined)),
    removals: ifClocksHold(countJobs(({ removed }) => removed)),
    cancelledRuns: ifClocksHold(countJobs(wasCancelledWhileRunning)),
    delayedRuns: ifClocksHold(runs.filter(({ job }) => job.minDelayMs > CLOCK_ERROR_MS).length),
    ...(concurrency !== undefined && { limitedGroups: ifClocksHold(contended) }),
    ...(ordered && { orderedGroups: ifClocksHold(contended) }),
    ...(unique && { uniqueGroups: contended }),
  }
}
