/** Observations of the ways in which a run departs from the user's real deployment. */
import type { ExcuseName } from '../core/excuses.ts'

/** A timer of a node that was pending while the system idled. */
export interface SeenTimer {
  readonly node: string
  /** Is the same for the timers of a node with a similar wait. */
  readonly kind: string
  /** When it was due, s from the start of the idle time. */
  readonly afterS: number
  /** How long it had left when it was first seen, s. */
  readonly waitS: number
}

/** A time without calls, in which the system gets old. */
export interface IdleTime {
  readonly forS: number
  /** The part in which no process ran, because the system polls too often. `afterS` counts from the start. */
  readonly suspension?: { readonly afterS: number; readonly forS: number }
  /** The first timer of each kind. */
  readonly timers: readonly SeenTimer[]
}

/** With `undeclared`, time alone causes a violation, and nothing says that this is meant. */
type ExpiryCause = 'time' | 'suspension' | 'undeclared' | 'unknown'

export type Departure =
  /** An idle time has just ended, and the plan goes on from `atS`. */
  | ({ readonly kind: 'idle'; readonly atS: number } & IdleTime)
  /** Other runs show that the idle time has troubled these checkers by itself, or they have not ended. */
  | { readonly kind: 'expiry'; readonly cause: ExpiryCause; readonly checkers: readonly string[] }
  /** These nodes have a half-open connection when the faults end, and the run does not wait for a long timeout. */
  | { readonly kind: 'half-open'; readonly nodes: readonly string[] }
  /** Other runs show that those connections trouble these checkers, and within which time that ends, if it does. */
  | { readonly kind: 'slow-timeout'; readonly withinS?: number; readonly checkers: readonly string[] }
  /** These actions and queries work at the end of the same calls without the idle time, and nothing has expired. */
  | { readonly kind: 'young-control'; readonly working: readonly string[] }
  /** The parts of the user's deployment that schism does not run. */
  | { readonly kind: 'omitted'; readonly parts: readonly string[] }
  /** What the run lacks, although a failure may depend on it. There is at least one part. */
  | { readonly kind: 'left-out'; readonly excuse: ExcuseName; readonly parts: readonly string[] }
  /**
   * The nodes of a program have written these files outside their data folders. `inherited` are the files of the user
   * from which a node may have taken its data.
   */
  | { readonly kind: 'outside-files'; readonly files: readonly string[]; readonly inherited: readonly string[] }
