/**
 * The calls of the data type `job-queue`, and the effects that workers record for them. Each key is one group of jobs.
 */
import type { Key } from '../../core/history/history.ts'
import type { Effect } from '../../shared/effects.ts'

/** What a library promises for the jobs of one group, in addition to running each of them. */
export interface JobRules {
  /** At most this many jobs of the group run at a time. */
  readonly concurrency?: number
  /** A job starts only after the jobs that were accepted before it have succeeded. */
  readonly ordered?: true
  /** While the group has an unfinished job, the library rejects further jobs as duplicates. */
  readonly unique?: true
  /**
   * The library merges the jobs of the group, so not all of them run. `runs-again`: after each add, some job starts and
   * succeeds. `latest-wins`: that job must also be the added one, a concurrent one or a newer one.
   */
  readonly merges?: 'runs-again' | 'latest-wins'
}

/** `gone`: the library has no record of the job. Some libraries delete a job when it succeeds. */
export const jobStates = ['pending', 'completed', 'failed', 'cancelled', 'gone'] as const
export type JobState = (typeof jobStates)[number]

export interface JobOrder {
  /** Identifies the job within its group. */
  readonly job: number
  readonly delayMs: number
  readonly workMs: number
  /** Whether the first attempt throws. */
  readonly throws: boolean
}

interface OfJob {
  readonly job: number
}

export type JobEffect =
  /** `add` and `cancel` precede the call to the library; the others are its answers. */
  | Effect<'add' | 'accepted' | 'duplicate' | 'cancel' | 'removed', OfJob>
  /** The library called the handler. `attempt` is the library's own count of its claims, from 1. */
  | Effect<'start', OfJob & { readonly attempt: number }>
  /** The handler returned or threw. `start` is the `seq` of its start. */
  | Effect<'end', OfJob & { readonly start: number; readonly ok: boolean }>
  /** The library reported a final state, and for a completed job perhaps the attempt that completed it. */
  | Effect<'state', OfJob & { readonly state: JobState; readonly attempt?: number }>

export interface JobReport {
  /** The name of the library's feature that the group uses. */
  readonly mode: string
  readonly rules: JobRules
  /** The time for which a claim on a job certainly stays valid. */
  readonly leaseMs: number
  /** The state of each job, which the worker asked for before it read `effects`. */
  readonly states: Readonly<Record<string, JobState>>
  readonly effects: readonly JobEffect[]
  /** The time of the report, on the clock of the effects. */
  readonly ms: number
}

export type JobQueueCall =
  /** Fails if the library rejects the job as a duplicate. */
  | { readonly f: 'add'; readonly key?: Key; readonly value: JobOrder }
  /** `cancel` withdraws a job, and `promote` ends its delay. Both fail if the library refuses. */
  | { readonly f: 'cancel' | 'promote'; readonly key?: Key; readonly value: OfJob }
  /** Invoked with null. */
  | { readonly f: 'read'; readonly key?: Key; readonly value: JobReport | null }
