/**
 * What the supervisor has seen inside one run on virtual time. The systematic search (`search/sweep/`) records a small run, asks
 * each fault where it could have acted, and repeats the run once for each of these points.
 */
import type { Json } from '../../checkers/shared/fault-events.ts'
import type { Topology } from './topology.ts'

/** Data that one node has sent over a TCP connection, and that is no answer to earlier data. */
export interface RecordedRequest {
  readonly type: 'request'
  /** The names of nodes or helpers, or `clients`. */
  readonly from: string
  readonly to: string
  /** Its first words, without numbers and IDs. Requests with the same words are of one kind. */
  readonly words: string
}

export type RecordedEvent = RecordedRequest

/** `at` is the time of the event, in seconds from the start of the main phase. It is negative while the cluster starts. */
export type Timed<E> = E & { readonly at: number }

export interface Recording {
  /** In the order of their times. */
  readonly events: readonly Timed<RecordedEvent>[]
}

/** A recorded run, to which the search wants to add one more fault. */
export interface RecordedRun extends Recording {
  readonly topology: Topology
  /**
   * The new fault must act after this time, s. It is 0 for a run without faults. Otherwise it is when the last fault began, so
   * that the run still contains what that fault has caused, such as retries and a recovery.
   */
  readonly fromS: number
  /** The end of the main phase, s. No fault can act after it. */
  readonly untilS: number
}

/** One way in which a fault can act at one place of a recorded run. The same run with this episode acts exactly there. */
export interface FaultPoint<P extends Json = Json> {
  /** What the search counts in its summary, in the singular: `kind of request`, `crash state`. */
  readonly unit: string
  /** Names the place, and is the same in every run that has it. The search tries each place and way once. */
  readonly place: string
  /** What happens there, if the search tries several things at one place: `lost`, `delayed`. */
  readonly way?: string
  /** The search tries points with a lower rank first. 0 is for the likeliest, and 2 for those that seldom find a bug. */
  readonly rank: 0 | 1 | 2
  /** The start and the length of the episode, s. The search extends the run if the episode ends after `untilS`. */
  readonly at: number
  readonly for: number
  readonly plan: P
}
