/**
 * A logical clock, and the total order of requests that it gives ("Time, Clocks, and the Ordering of Events in a
 * Distributed System", Lamport 1978). It is kept on disk: a clock that goes back at a restart issues the same
 * timestamps twice, and orders later requests before earlier ones.
 */
import type { Storage } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'

const FILE = 'clock'

export class LamportClock {
  private time: number

  constructor(
    private readonly storage: Storage,
    private readonly bug: Bug | 'none',
  ) {
    this.time = (storage.get(FILE) as number | undefined) ?? 0
  }

  /** Advances the clock and returns the timestamp for a local event (rule IR1). */
  tick(): number {
    this.set(this.time + 1)
    return this.time
  }

  /** Advances to the time of an incoming message, so that the next tick is later than it (rule IR2). */
  witness(time: number): void {
    if (time > this.time && this.bug !== 'LC2') this.set(time)
  }

  private set(time: number): void {
    this.time = time
    if (this.bug !== 'LC5') this.storage.put(FILE, time)
  }
}

/** A Lamport timestamp: the logical time of a request, and the node that made it. */
export interface Timestamp {
  readonly time: number
  readonly node: string
}

/** The relation ⇒ of the paper: requests are ordered by time, and those with equal times by node. */
export const isBefore = (a: Timestamp, b: Timestamp): boolean =>
  a.time < b.time || (a.time === b.time && a.node < b.node)
