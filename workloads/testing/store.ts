/**
 * Types and helpers for in-memory test stores. Each store provides exactly one consistency model, and nothing stronger.
 */
import type { Call, Random } from '../../harness/index.ts'
import type { CallTiming, SimulatedResponse } from '../../harness/run/simulate-calls.ts'

/** An in-memory store. It applies each call at the moment of its invocation, and returns the result with a latency. */
export type InMemoryStore = (call: Call, client: number, nth: number, when: CallTiming) => SimulatedResponse<Call>

/** Factories for the stores of one data type, keyed by the consistency model that each store provides. */
export type StoresByPromise = Readonly<Record<string, (random: Random) => InMemoryStore>>

/** The latency of every call, in ms. */
export const LATENCY_MS = 10

/** The maximum replication lag, in ms. After this time, every process sees a write. */
export const LAG_MS = 150

/** Turns a function into a store that returns its result or error after `LATENCY_MS`. */
export const toStore =
  (perform: (call: Call, process: number, nowMs: number) => unknown): InMemoryStore =>
  (call, _, __, { thread, nowMs }) => {
    try {
      return { afterMs: LATENCY_MS, value: perform(call, thread, nowMs) }
    } catch (error) {
      return { afterMs: LATENCY_MS, throws: error as Error }
    }
  }
