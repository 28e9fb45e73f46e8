import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import casRegister from '../../models/cas-register.ts'
import kv from '../../models/kv.ts'
import { randomHistories, restrictToOperations, type TestedDataType } from '../../testing/histories.ts'
import { assertWithCoverage, FIXED_SEED, propertyRuns } from '../../testing/runs.ts'
import { casRegisterDataType, kvDataType } from '../../testing/subjects.ts'
import { linearizable } from './index.ts'

const runs = propertyRuns(400)

/**
 * Generates a key that is hard to decide: concurrent indeterminate compare-and-sets and writes over a few values,
 * followed by reads. One compare-and-set goes from 5 to 7 and another from 9 to 7, but 9 is reachable only from 8. So
 * reading 7, 5, 7 is a violation unless 8 is written.
 */
const hardKey = fc
  .record({
    cas: fc.array(fc.tuple(fc.nat(5), fc.nat(5)), { minLength: 14, maxLength: 26 }),
    writes: fc.array(fc.nat(5), { minLength: 8, maxLength: 16 }),
    reads: fc.constantFrom([7, 5, 7], [7, 5], [7, 4]),
    writesEight: fc.boolean(),
  })
  .map(({ cas, writes, reads, writesEight }): EventInput[] => {
    const odd = [
      [5, 7],
      [7, 5],
      [9, 7],
      [8, 9],
      [9, 8],
    ]
    const calls = [
      ...[...cas, ...odd].map((value) => ({ f: 'cas', value, type: 'info' as const })),
      ...[...writes, ...(writesEight ? [8] : [])].map((value) => ({
        f: 'write',
        value,
        type: 'ok' as const,
      })),
    ]
    const reader = calls.length
    return [
      ...calls.map(({ f, value }, process) => ({ process, type: 'invoke' as const, f, value })),
      ...calls.map(({ f, value, type }, process) => ({ process, type, f, value })),
      ...reads.flatMap((value): EventInput[] => [
        { process: reader, type: 'invoke', f: 'read', value: null },
        { process: reader, type: 'ok', f: 'read', value },
      ]),
    ]
  })

/** Interleaves histories event by event, giving each its own keys and processes. */
const interleave = (all: readonly (readonly EventInput[])[]): History => {
  const events: EventInput[] = []
  const longest = Math.max(...all.map(({ length }) => length))
  for (let at = 0; at < longest; at++)
    for (const [number, own] of all.entries()) {
      const event = own[at]
      if (event === undefined) continue
      const { index: _, time: __, ...rest } = event as EventInput & { index?: number }
      const process = (event.process as number) + number * 1000
      events.push({ ...rest, key: `${number}${event.key ?? ''}`, process })
    }
  return History.from(events)
}

const easyKeys = (subject: TestedDataType<unknown>): fc.Arbitrary<EventInput[]> =>
  randomHistories(subject, 10).map((history) => [...history])

const manyKeys = (key: fc.Arbitrary<EventInput[]>): fc.Arbitrary<History> =>
  fc.array(key, { minLength: 2, maxLength: 7 }).map(interleave)

const histories: Record<string, { model: Model; of: fc.Arbitrary<History>; runs: number }> = {
  'easy registers': {
    model: casRegister as Model,
    of: manyKeys(easyKeys(casRegisterDataType as TestedDataType<unknown>)),
    runs,
  },
  'registers that may be hard': {
    model: casRegister as Model,
    of: manyKeys(fc.oneof(hardKey, easyKeys(casRegisterDataType as TestedDataType<unknown>))),
    runs: Math.ceil(runs / 60),
  },
  'key-value stores': {
    model: kv as Model,
    of: manyKeys(easyKeys(kvDataType as TestedDataType<unknown>)),
    runs,
  },
}

describe('keys that are searched in turns', () => {
  for (const [name, { model, of, runs }] of Object.entries(histories))
    test(`get the same verdict as when each key is checked alone: ${name}`, async () => {
      const check = linearizable(model)
      const seen = { true: 0, false: 0 }
      await assertWithCoverage(
        fc.property(of, (history) => {
          const verdict = check(history, unlimited)
          const alone = history.keys.map((key) => {
            const events = [...history].filter((event) => event.key === key)
            return check(History.from(events), unlimited).valid
          })
          expect(verdict.valid).toBe(!alone.includes(false))
          seen[`${verdict.valid as boolean}`]++
          if (verdict.valid !== false) return
          for (const { ops } of verdict.anomalies)
            expect(check(restrictToOperations(history, ops), unlimited).valid).toBe(false)
        }),
        { numRuns: runs },
        () => expect(Math.min(seen.true, seen.false)).toBeGreaterThan(runs / 50),
      )
    })

  test('are reported as a count of undecided keys when the limits end the search', async () => {
    const history = interleave(await fc.sample(hardKey, { numRuns: 30, seed: FIXED_SEED }))
    const reasons = [25, 30, 35, 40].map((maxPolls) => {
      let polls = 0
      const limits = { exceeded: () => (++polls > maxPolls ? 'out of memory' : undefined) }
      const verdict = linearizable(casRegister)(history, limits)
      return verdict.valid === 'unknown' ? verdict.reason : ''
    })
    expect(reasons).toContainEqual(
      expect.stringMatching(
        /^out of memory: \d+ of 30 keys undecided; hardest: key \w+, \d+ of \d+ completions put in order$/,
      ),
    )
  })
})
