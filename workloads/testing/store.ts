/** For tests: in-memory stores that each keep exactly one promise, and nothing stronger. */
import type { Call, Random } from '../../harness/index.ts'
import type { Moment, Reaction } from '../../harness/run/simulate-calls.ts'

/** Performs a call at the moment of its invocation. */
export type Store = (call: Call, client: number, nth: number, when: Moment) => Reaction<Call>

/** Stores of one data type, by the promise that they keep. */
export type Stores = Readonly<Record<string, (chance: Random) => Store>>

/** How long a call takes, ms. */
export const LATENCY_MS = 10

/** After this time, every process sees a write; ms. */
export const LAG_MS = 150

/** Turns a function into a store that returns its result or error after `LATENCY_MS`. */
export const toStore =
  (perform: (call: Call, process: number, nowMs: number) => unknown): Store =>
  (call, _, __, { thread, nowMs }) => {
    try {
      return { afterMs: LATENCY_MS, value: perform(call, thread, nowMs) }
    } catch (error) {
      return { afterMs: LATENCY_MS, throws: error as Error }
    }
  }
