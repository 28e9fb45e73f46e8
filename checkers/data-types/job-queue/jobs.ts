/** Sorts the effects of one group by job, and finds the jobs that still owe a run. */
import type { KeyOperation } from '../../shared/rules.ts'
import type { JobEffect, JobOrder, JobReport } from './calls.ts'

type EffectOf<T> = JobEffect & { readonly type: T }

export interface Run {
  readonly job: Job
  readonly start: EffectOf<'start'>
  /** Absent if the worker died, or is still at work. */
  end?: EffectOf<'end'>
}

export interface Job {
  readonly id: number
  /** Whether the client was told that the add has certainly failed. */
  readonly isRefused: boolean
  /** The time after `add` for which the job must not start. */
  readonly minDelayMs: number
  /** The time after `add` for which the library may hold the job back. */
  readonly maxDelayMs: number
  add?: JobEffect
  accepted?: JobEffect
  duplicate?: JobEffect
  cancel?: JobEffect
  removed?: JobEffect
  /** The first end of a run that did not throw. */
  success?: JobEffect
  readonly runs: Run[]
  readonly outcomes: EffectOf<'state'>[]
}

type JobCall = KeyOperation<Pick<JobOrder, 'job'> & Partial<JobOrder>>

const readCalls = (id: number, { rules }: JobReport, all: readonly JobCall[]) => {
  const calls = all.filter(({ value }) => value.job === id)
  const adds = calls.filter(({ f }) => f === 'add')
  const delays = adds.map(({ value }) => value.delayMs ?? 0)
  // A refusal proves nothing: a driver may send a promotion again after it has lost the first answer.
  const mayBePromoted = calls.some(({ f }) => f === 'promote')
  // Workers add the jobs of an ordered group without a delay, and a merged job may take the place of an earlier one.
  const mayStartAtOnce = adds.length === 0 || mayBePromoted || rules.ordered || rules.merges
  return {
    isRefused: adds.length > 0 && adds.every(({ outcome }) => outcome === 'fail'),
    minDelayMs: mayStartAtOnce ? 0 : Math.min(...delays),
    maxDelayMs: Math.max(0, ...delays),
  }
}

/** @param calls the clients' operations on the group, except reads */
export const readJobs = (report: JobReport, calls: readonly JobCall[] = []): readonly Job[] => {
  const jobs = new Map<number, Job>()
  for (const effect of report.effects) {
    const id = effect.value.job
    const job = jobs.get(id) ?? { id, ...readCalls(id, report, calls), runs: [], outcomes: [] }
    jobs.set(id, job)
    if (effect.type === 'start') job.runs.push({ job, start: effect })
    else if (effect.type === 'state') job.outcomes.push(effect)
    else if (effect.type !== 'end') job[effect.type] ??= effect
    else {
      const run = job.runs.find(({ start }) => start.seq === effect.value.start)
      if (run !== undefined) run.end = effect
      if (effect.value.ok) job.success ??= effect
    }
  }
  return [...jobs.values()]
}

/** Whether both effects exist, and `a` was recorded first. */
export const isBefore = (a: JobEffect | undefined, b: JobEffect | undefined): boolean =>
  a !== undefined && b !== undefined && a.seq < b.seq

/**
 * The first effect that proves that the library has the job. A start proves it even if the answer to the add was lost.
 */
export const findAcceptance = ({ accepted, runs: [run] }: Job): JobEffect | undefined =>
  isBefore(accepted, run?.start) ? accepted : (run?.start ?? accepted)

/** The jobs whose work the library has taken on but not finished, or whose state the report leaves open. */
export const listOutstandingJobs = ({ rules, states }: JobReport, jobs: readonly Job[]): readonly Job[] => {
  if (rules.merges === undefined)
    return jobs.filter(({ id, accepted, cancel, runs, success }) => {
      if (states[id] === 'pending') return true
      if (accepted === undefined && runs.length === 0) return false
      // Some libraries give a job up even if they refuse to cancel it, so any final state is enough after a cancel.
      return states[id] === undefined || (cancel === undefined && success === undefined)
    })
  if (jobs.some(({ cancel }) => cancel !== undefined)) return []
  const successes = jobs.flatMap(({ runs }) => runs).filter(({ end }) => end?.value.ok)
  const serves = ({ job, start }: Run, { add }: Job): boolean =>
    isBefore(add, start) && (rules.merges === 'runs-again' || !isBefore(job.accepted, add))
  return jobs.filter((job) => job.accepted && !successes.some((run) => serves(run, job)))
}

/** Whether a further read could still change the verdict on this group. */
export const isGroupSettled = (report: JobReport): boolean =>
  listOutstandingJobs(report, readJobs(report)).every(
    ({ id }) => report.rules.merges === undefined && (report.states[id] ?? 'pending') !== 'pending',
  )
