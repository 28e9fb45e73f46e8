/**
 * The rules that the journal of a group must keep at all times.
 *
 * A library may run a job again once its claim has expired, and a paused worker may begin or continue a run long after
 * that. Runs may therefore overlap, and start after the job has completed. But no claim on a job can expire earlier
 * than one lease after it was due. Until then the job is *protected*, and the rules about overlapping runs apply in
 * full.
 */
import type { JobEffect, JobReport } from './calls.ts'
import { findAcceptance, isBefore, type Job, type Run } from './jobs.ts'

export interface Group {
  readonly report: JobReport
  readonly jobs: readonly Job[]
  /** False after a clock fault, which can expire claims early and reorder jobs. */
  readonly trustsClocks: boolean
  flag(type: string, summary: string, ...jobs: readonly Job[]): void
}

/** Libraries measure a delay on a wall clock, and round it. The journal has a monotonic clock. */
export const CLOCK_ERROR_MS = 10

const describeStart = ({ job, start }: Run): string =>
  `attempt ${start.value.attempt} of job ${job.id} started on ${start.by} (effect ${start.seq})`

/** Whether no claim on the job can have expired before the effect. */
export const isWithinJobLease = (
  { report, trustsClocks }: Group,
  { add, minDelayMs }: Job,
  { ms }: JobEffect,
): boolean => trustsClocks && add !== undefined && ms < add.ms + minDelayMs + report.leaseMs

const checkDelay = ({ trustsClocks, flag }: Group, run: Run): void => {
  const { add, minDelayMs } = run.job
  if (!trustsClocks || add === undefined || minDelayMs === 0) return
  const waitedMs = Math.round(run.start.ms - add.ms)
  if (waitedMs < minDelayMs - CLOCK_ERROR_MS)
    flag(
      'ran-early',
      `${describeStart(run)} ${waitedMs} ms after its add, although it had a delay of ${minDelayMs} ms`,
      run.job,
    )
}

/**
 * If an attempt starts after a later one, the library gave out the later claim while the earlier one was still in use.
 */
const checkAttemptOrder = (group: Group, run: Run): void => {
  const { job, start } = run
  const later = job.runs.find(
    (other) => isBefore(other.start, start) && other.start.value.attempt > start.value.attempt,
  )
  // A library may count the attempts of merged jobs together.
  if (later && !job.cancel && !group.report.rules.merges && isWithinJobLease(group, job, start))
    group.flag(
      'claimed-twice',
      `${describeStart(run)} after attempt ${later.start.value.attempt}, and no claim can have expired`,
      job,
    )
}

/**
 * A cancelled job may finish its run, or begin the run of an earlier claim. But the library must not claim it again.
 */
const checkCancellation = (group: Group, run: Run): void => {
  const { job, start } = run
  const cancelled = job.outcomes.find(({ value }) => value.state === 'cancelled')
  // While the claim of an earlier attempt is valid, the next claim must follow the end of that attempt.
  const isNewClaim = job.runs.some(
    (earlier) => earlier.start.value.attempt < start.value.attempt && isBefore(cancelled, earlier.end),
  )
  if (isNewClaim && isWithinJobLease(group, job, start))
    group.flag(
      'ran-after-cancellation',
      `${describeStart(run)}, although the job was cancelled before the previous attempt ended (effect ${cancelled!.seq})`,
      job,
    )
}

const checkJob = (group: Group, job: Job): void => {
  const { flag } = group
  for (const run of job.runs) {
    const { start } = run
    checkDelay(group, run)
    checkAttemptOrder(group, run)
    checkCancellation(group, run)
    if (!isBefore(job.add, start)) flag('phantom', `${describeStart(run)}, but nobody had added it`, job)
    if (job.duplicate) flag('phantom', `${describeStart(run)}, but it was rejected as a duplicate`, job)
    else if (job.isRefused) flag('phantom', `${describeStart(run)}, but its add had failed`, job)
    if (isBefore(job.removed, start) && isWithinJobLease(group, job, start))
      flag('ran-after-removal', `${describeStart(run)} after its removal (effect ${job.removed!.seq})`, job)
    // An earlier attempt may start late, because its worker was paused between the claim and the start.
    const completion = job.outcomes.find(
      (outcome) => isBefore(outcome, start) && start.value.attempt >= (outcome.value.attempt ?? Infinity),
    )
    if (completion)
      flag(
        'ran-after-completion',
        `${describeStart(run)} after attempt ${completion.value.attempt} had completed it (effect ${completion.seq})`,
        job,
      )
  }
  const [first] = job.outcomes
  const other = job.outcomes.find(({ value }) => value.state !== first!.value.state)
  if (first && other)
    flag(
      'changed-outcome',
      `job ${job.id} was ${first.value.state} (effect ${first.seq}), and then ${other.value.state} (effect ${other.seq})`,
      job,
    )
  const failure = job.outcomes.find(({ value }) => value.state === 'failed')
  if ((failure || group.report.states[job.id] === 'failed') && !job.cancel) {
    const why = job.success ? `its handler returned (effect ${job.success.seq})` : 'it had attempts left'
    const when = failure ? ` (effect ${failure.seq})` : ''
    flag('failed', `job ${job.id} failed for good${when}, although ${why}`, job)
  }
}

/** A run counts as under way only if it recorded an end, because otherwise its worker may have been dead. */
const checkOverlaps = (group: Group): void => {
  const { report, jobs, flag } = group
  const { concurrency = Infinity } = report.rules
  // Cancelling a job may free its slot while its handler still runs.
  const runs = jobs.filter(({ cancel }) => cancel === undefined).flatMap((job) => job.runs)
  for (const run of runs) {
    if (!isWithinJobLease(group, run.job, run.start)) continue
    const others = runs.filter(
      ({ job, start, end }) =>
        isBefore(start, run.start) && isBefore(run.start, end) && isWithinJobLease(group, job, run.start),
    )
    const during = (some: readonly Run[]) =>
      `${describeStart(run)} while ${some.map(({ job, start }) => `job ${job.id} ran on ${start.by}`).join(' and ')}`
    const twin = others.find(({ job }) => job === run.job)
    if (twin) flag('concurrent-runs', `${during([twin])}, and no claim can have expired`, run.job)
    else if (others.length >= concurrency)
      flag('over-limit', `${during(others)}; the limit is ${concurrency}`, run.job, ...others.map(({ job }) => job))
  }
}

/**
 * Whether the job may have been finished at the time of the effect. A later run under a valid claim proves that it was
 * not.
 */
const mayBeFinished = (group: Group, job: Job, at: JobEffect | undefined): boolean =>
  isBefore(job.success, at) && !job.runs.some(({ start }) => isBefore(at, start) && isWithinJobLease(group, job, start))

const checkPair = (group: Group, a: Job, b: Job): void => {
  const { report, trustsClocks, flag } = group
  const { rules } = report
  const overtakes = ({ runs: [run] }: Job, other: Job): boolean =>
    run !== undefined && !mayBeFinished(group, other, run.start)
  if (a.cancel || b.cancel) return
  const [hadA, hadB] = [a, b].map(findAcceptance)
  if (rules.ordered && trustsClocks && overtakes(b, a)) {
    const started = describeStart(b.runs[0]!)
    if (isBefore(hadA, b.add)) flag('out-of-order', `${started} before the earlier job ${a.id} had finished`, a, b)
    // If the adds overlapped, either job may be the earlier one. But they cannot both overtake the other.
    else if (overtakes(a, b) && isBefore(a.runs[0]!.start, b.runs[0]!.start))
      flag('out-of-order', `${started} after job ${a.id} had started, but before it had finished`, a, b)
  }
  if (rules.unique && isBefore(hadA, hadB) && ![a, b].some((job) => mayBeFinished(group, job, hadB)))
    flag('not-unique', `jobs ${a.id} and ${b.id} were both accepted before either had finished`, a, b)
}

/**
 * Whether the library may have had the job. If an add got no answer and left no trace, it either had no effect or was
 * lost.
 */
const mayHaveExisted = (job: Job, { states }: JobReport): boolean =>
  findAcceptance(job) !== undefined ||
  (!job.isRefused && !job.duplicate && (job.cancel !== undefined || states[job.id] !== 'gone'))

/** A rejected job needs a rival: another job that may have been unfinished during its add. */
const checkRejection = ({ report, jobs, flag }: Group, job: Job): void => {
  const isRival = (other: Job): boolean =>
    !other.duplicate &&
    mayHaveExisted(other, report) &&
    isBefore(other.add, job.duplicate) &&
    ![other.removed, ...other.outcomes].some((end) => isBefore(end, job.add))
  if (!report.rules.unique) flag('dropped', `job ${job.id} was rejected, although its group allows duplicates`, job)
  else if (!jobs.some(isRival))
    flag('dropped', `job ${job.id} was rejected as a duplicate, although its group had no unfinished job`, job)
}

/**
 * Whether the group could have broken its rule: a job was added while as many others were unfinished as the rule
 * allows.
 */
export const isContended = ({ report: { rules }, jobs }: Group): boolean => {
  const limit = rules.concurrency ?? (rules.ordered || rules.unique ? 1 : 0)
  const kept = jobs.filter(({ cancel }) => cancel === undefined)
  const countUnfinished = (at: JobEffect | undefined): number =>
    kept.filter(({ add, accepted, success }) => accepted && isBefore(add, at) && !isBefore(success, at)).length
  return limit === 0 || kept.some(({ add }) => countUnfinished(add) >= limit)
}

export const checkSafety = (group: Group): void => {
  checkOverlaps(group)
  for (const job of group.jobs) {
    checkJob(group, job)
    if (job.duplicate) checkRejection(group, job)
    for (const other of group.jobs) if (other !== job) checkPair(group, job, other)
  }
}
