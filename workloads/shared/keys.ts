/** Shared options and generators for workloads with many short-lived keys. */
import { GRACE_MS } from '../../checkers/shared/rules.ts'
import type { Call, Context, Generator, Key, Random } from '../../harness/index.ts'
import {
  type Draws,
  iterateRandomly,
  limit,
  milliseconds,
  perKey,
  stream,
  untilSettled,
} from '../../harness/run/generators/index.ts'

export const threadsPerKeyOption = {
  type: 'integer',
  summary: 'client threads that share a key',
  min: 1,
  max: 10_000,
  default: 5,
  drawn: [2, 5, 12],
} as const
export const settleTimeOption = {
  type: 'duration',
  summary: 'time for late writes to reach every replica at the end',
  unit: 'ms',
  min: 0,
  max: 600_000,
  default: 10_000,
} as const
export const gracePeriodOption = {
  type: 'duration',
  summary: 'how long work may go on after the last fault',
  unit: 'ms',
  min: 0,
  max: 600_000,
  default: GRACE_MS,
} as const

/**
 * Each group of `threads` threads makes `calls` calls on a key, and then moves to a new key.
 * @param generateCall generates a call; `nth` counts from 1 for each key
 */
export const generateCallsPerKey = <C extends Call>(
  random: Random,
  { threads, calls }: { readonly threads: number; readonly calls: number },
  generateCall: (rng: Draws, nth: number, key: number) => C,
): Generator<C> =>
  perKey<C>(threads, (key) =>
    limit(
      calls,
      iterateRandomly(stream(random.fork(`key ${key}`).seed), 1, (rng, nth) => [generateCall(rng, nth, key), nth + 1]),
    ),
  )

export const listReadCalls = (keys: readonly Key[]) => keys.map((key) => ({ f: 'read' as const, key, value: null }))

/**
 * Repeats the final read of each key until `isSettled` accepts its value. Stops after about twice the grace period,
 * when unfinished work is clearly a violation, and on virtual time ten minutes later.
 */
export const readUntilSettled =
  <C extends Call>(graceMs: number, isSettled: (value: never) => boolean, withinMs = 2 * graceMs + 1000) =>
  (keys: readonly Key[]): Generator<C> =>
    untilSettled(
      listReadCalls(keys) as Call[] as C[],
      (value) => isSettled(value as never),
      milliseconds(withinMs),
      milliseconds(graceMs),
    )

/** The final reads end after this many grace periods, even if work still makes progress. */
const MAX_GRACE_PERIODS = 5
/** The time for reading the unfinished keys once more after a grace period. */
const LAST_READS_MS = 2000

/**
 * Like `readUntilSettled`, but goes on until no key has made progress for a grace period. Only then can a checker tell
 * stuck work from a backlog.
 * @param countProgress a number that grows with the work that a read shows
 */
export const readUntilStuck =
  <C extends Call>(graceMs: number, isSettled: (value: never) => boolean, countProgress: (value: never) => number) =>
  (keys: readonly Key[]): Generator<C> => {
    const findEnd = ({ time, patience }: Context): number =>
      time + milliseconds(graceMs + LAST_READS_MS) + (patience?.extraNs ?? 0)
    const from = (reads: Generator<C>, counts: ReadonlyMap<unknown, number>, until?: number): Generator<C> => ({
      step(context) {
        const end = until ?? findEnd(context)
        const step = context.time < end ? reads.step(context) : { kind: 'done' as const }
        return step.kind === 'done' ? step : { ...step, next: from(step.next, counts, end) }
      },
      update(context, event) {
        const next = reads.update(context, event)
        const count = event.type === 'ok' ? countProgress(event.value as never) : -1
        // The first answer counts as progress. If a start has timed out, only that answer shows that the work exists.
        if (count <= (counts.get(event.key) ?? -1)) return from(next, counts, until)
        return from(next, new Map(counts).set(event.key, count), findEnd(context))
      },
    })
    return from(readUntilSettled<C>(graceMs, isSettled, MAX_GRACE_PERIODS * graceMs + 1000)(keys), new Map())
  }
