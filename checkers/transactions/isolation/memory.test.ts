/**
 * Tests the memory accounting of the transaction checkers: they report about as much as they use, use few bytes per
 * transaction, and return unknown if the limit is one byte too low.
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { describe, expect, test } from 'vitest'
import type { Checker, Limits, Verdict } from '../../core/checker.ts'
import { type EventInput, type History, HistoryBuilder } from '../../core/history/history.ts'
import { createListAppendChecker } from '../list-append.ts'
import { createRwRegisterChecker } from '../rw-register.ts'

const TRANSACTIONS = 6000
/** The goal is to check a million transactions in 0.8 GB, including the loaded history. */
const MAX_BYTES_PER_TRANSACTION = 560
/** How far actual memory may exceed reported memory, because small allocations are not reported. */
const MAX_UNREPORTED_FRACTION = 1 / 3

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

/**
 * Ten clients take turns. Each transaction reads two keys and writes the next number to a third. Each key gets 100
 * writes.
 */
const serialHistory = (read: (values: readonly number[]) => unknown, write: string): History => {
  const builder = new HistoryBuilder()
  const state = new Map<number, number[]>()
  for (let one = 0; one < TRANSACTIONS; one++) {
    const keys = [0, 1, 2].map((at) => Math.floor(one / 1000) * 10 + ((one * 7 + at) % 10))
    const values = keys.map((key) => state.get(key) ?? [])
    const written = values[2]!.length + 1
    const steps = (done: boolean): EventInput['value'] => [
      ['r', keys[0], done ? read(values[0]!) : null],
      ['r', keys[1], done ? read(values[1]!) : null],
      [write, keys[2], written],
    ]
    builder.add({ process: one % 10, type: 'invoke', f: 'txn', value: steps(false) })
    builder.add({ process: one % 10, type: 'ok', f: 'txn', value: steps(true) })
    state.set(keys[2]!, [...values[2]!, written])
  }
  return builder.build()
}

const lists = serialHistory((values) => values, 'append')
const registers = serialHistory((values) => values.at(-1) ?? null, 'w')

describe.each<[string, Checker, History]>([
  ['list-append', createListAppendChecker('strict-serializable'), lists],
  ['list-append, causal', createListAppendChecker('causal'), lists],
  ['rw-register', createRwRegisterChecker('strict-serializable'), registers],
  ['rw-register, linearizable-keys', createRwRegisterChecker('strict-serializable', ['linearizable-keys']), registers],
  ['rw-register, causal', createRwRegisterChecker('causal'), registers],
])('the checker for %s', (_, check, history) => {
  test('uses little memory, reports it accurately, and is unknown if the limit is one byte too low', () => {
    const { reported, used } = measurePeakMemory(check, history)
    expect(reported / TRANSACTIONS).toBeLessThan(MAX_BYTES_PER_TRANSACTION)
    expect(used).toBeLessThan(reported * (1 + MAX_UNREPORTED_FRACTION))
    expect(check(history, memoryLimit(reported)).valid).toBe(true)
    expect(check(history, memoryLimit(reported - 1))).toMatchObject<Partial<Verdict>>({
      valid: 'unknown',
      reason: 'out of memory',
    })
  })
})

const memoryLimit = (maxBytes: number): Limits => ({
  exceeded: (bytes) => (bytes > maxBytes ? 'out of memory' : undefined),
})

/**
 * Runs a check, and returns the peak memory that it reports and an upper bound of its real peak. Both are sampled
 * whenever the check polls its limits.
 */
const measurePeakMemory = (check: Checker, history: History): { readonly reported: number; readonly used: number } => {
  collectGarbage()
  const before = process.memoryUsage().arrayBuffers
  let [reported, used] = [0, 0]
  const measure = (): number => process.memoryUsage().arrayBuffers - before
  check(history, {
    exceeded: (bytes) => {
      reported = Math.max(reported, bytes)
      // A collection is slow, and matters only if the check may have exceeded what it has reported so far.
      if (measure() > Math.max(used, reported * (1 + MAX_UNREPORTED_FRACTION))) collectGarbage()
      used = Math.max(used, measure())
      return undefined
    },
  })
  return { reported, used }
}
