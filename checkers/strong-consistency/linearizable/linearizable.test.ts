import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Limits, unlimited } from '../../core/checker.ts'
import { History } from '../../core/history/history.ts'
import casRegister, { configure } from '../../models/cas-register.ts'
import { splitIntoParts } from '../../shared/part.ts'
import {
  bruteForceLinearizable,
  parseHistoryLines,
  randomHistories,
  restrictToOperations,
  type TestedDataType,
} from '../../testing/histories.ts'
import { assertWithCoverage, propertyRuns } from '../../testing/runs.ts'
import { generateLinearizableHistory } from '../../testing/stores.ts'
import { casRegisterDataType, kvDataType, registerDataType } from '../../testing/subjects.ts'
import { requireAnomalies } from '../../testing/verdicts.ts'
import plugin, { linearizable } from './index.ts'

const check = linearizable(casRegister)

describe('a register is linearizable when', () => {
  const valid: Record<string, readonly string[]> = {
    'a read before any write returns null': ['0 invoke read', '0 ok read null'],
    'a read concurrent with a write sees the old value': [
      '0 invoke write 1',
      '1 invoke read',
      '1 ok read null',
      '0 ok write 1',
    ],
    'a read concurrent with a write sees the new value': [
      '0 invoke write 1',
      '1 invoke read',
      '1 ok read 1',
      '0 ok write 1',
    ],
    'an indeterminate write takes effect much later': [
      '0 invoke write 1',
      '0 info write 1 !timeout',
      '1 invoke read',
      '1 ok read null',
      '1 invoke read',
      '1 ok read 1',
    ],
    'a write that never completed is seen': ['0 invoke write 1', '1 invoke read', '1 ok read 1'],
    'a failed compare-and-set reports the value of the last write': [
      '0 invoke write 1',
      '0 ok write 1',
      '1 invoke cas [0,2]',
      '1 fail cas [0,2,1]',
    ],
    'a compare-and-set that expects the current value fails with an error': [
      '0 invoke write 1',
      '0 ok write 1',
      '1 invoke cas [1,2]',
      '1 fail cas [1,2] !connection refused',
    ],
    'a failed read carries a value that was never written': ['0 invoke read', '0 fail read 7 !timeout'],
    'two keys hold different values': ['0 invoke write@x 1', '0 ok write@x 1', '0 invoke read@y', '0 ok read@y null'],
    'a rewrite of the current value takes effect only after a concurrent write': [
      '0 invoke write 1',
      '0 ok write 1',
      '1 invoke write 1',
      '2 invoke write 2',
      '2 ok write 2',
      '3 invoke read',
      '3 ok read 1',
      '1 ok write 1',
    ],
  }
  for (const [claim, text] of Object.entries(valid))
    test(claim, () => expect(check(parseHistoryLines(...text), unlimited).valid).toBe(true))
})

describe('a register is not linearizable when', () => {
  const invalid: Record<string, { text: readonly string[]; message: RegExp; type: string }> = {
    'a read sees an overwritten value': {
      text: ['0 invoke write 1', '0 ok write 1', '0 invoke write 2', '0 ok write 2', '1 invoke read', '1 ok read 1'],
      message: /^process 1 read 1 .* although process 0 wrote 2, acknowledged at event 3; 1 was last/,
      type: 'stale-read',
    },
    'a read sees the initial value after a write': {
      text: ['0 invoke write@a 1', '0 ok write@a 1', '1 invoke read@a', '1 ok read@a null'],
      message: /^key a: process 1 read nil .*; nil is the value before the first write$/,
      type: 'stale-read',
    },
    'a read sees the old value after an earlier read saw the new value': {
      text: [
        '0 invoke write 1',
        '0 ok write 1',
        '0 invoke write 2',
        '1 invoke read',
        '1 ok read 2',
        '2 invoke read',
        '2 ok read 1',
      ],
      message: /^process 2 read 1 .* although process 1 read 2, completed at event 4/,
      type: 'stale-read',
    },
    'a read sees a value that a completed compare-and-set replaced': {
      text: [
        '0 invoke write 1',
        '1 invoke cas [1,2]',
        '1 ok cas [1,2]',
        '2 invoke read',
        '2 ok read 1',
        '0 ok write 1',
      ],
      message: /although process 1 did compare-and-set 1 to 2.* that must have happened after process 0/,
      type: 'stale-read',
    },
    'a read sees a value after an earlier read showed that a concurrent write had replaced it': {
      text: [
        '0 invoke write 1',
        '1 invoke write 2',
        '1 ok write 2',
        '2 invoke read',
        '2 ok read 1',
        '0 ok write 1',
        '2 invoke read',
        '2 ok read 2',
      ],
      message: /^process 2 read 2 .* although process 2 read 1, completed at event 4; 2 was last/,
      type: 'stale-read',
    },
    'a read sees the result of a compare-and-set that a concurrent write must have overwritten': {
      text: [
        '0 invoke write 1',
        '0 ok write 1',
        '1 invoke cas [1,2]',
        '0 invoke write 3',
        '1 ok cas [1,2]',
        '0 ok write 3',
        '2 invoke read',
        '2 ok read 2',
      ],
      message: /^process 2 read 2 .* although process 0 wrote 3, .*; that must have happened after/,
      type: 'stale-read',
    },
    'a read sees a value before it was written': {
      text: ['0 invoke read', '0 ok read 7', '1 invoke write 7', '1 ok write 7'],
      message: /^process 0 read 7 .*, although 7 had not been written by then$/,
      type: 'nonlinearizable',
    },
    'two compare-and-sets replace the same value': {
      text: [
        '0 invoke write 1',
        '0 ok write 1',
        '1 invoke cas [1,2]',
        '2 invoke cas [1,3]',
        '1 ok cas [1,2]',
        '2 ok cas [1,3]',
      ],
      message: /^no order of these 3 operations explains them all: /,
      type: 'nonlinearizable',
    },
    'a failed compare-and-set saw an overwritten value': {
      text: [
        '0 invoke write 1',
        '0 ok write 1',
        '0 invoke write 2',
        '0 ok write 2',
        '1 invoke cas [5,6]',
        '1 fail cas [5,6,1]',
      ],
      message: /^process 1 failed to compare-and-set 5 to 6 and saw 1 /,
      type: 'stale-read',
    },
    'a compare-and-set fails although the register held the expected value': {
      text: ['0 invoke write 1', '0 ok write 1', '1 invoke cas [1,2]', '1 fail cas [1,2]'],
      message: /explains them all: process 0 wrote 1 .*; process 1 failed to compare-and-set 1 to 2/,
      type: 'nonlinearizable',
    },
  }
  for (const [claim, { text, message, type }] of Object.entries(invalid))
    test(claim, () => {
      const history = parseHistoryLines(...text)
      const [anomaly] = requireAnomalies(check(history, unlimited))
      expect(anomaly.summary).toMatch(message)
      expect(anomaly.type).toBe(type)
      expect(check(restrictToOperations(history, anomaly.ops), unlimited).valid).toBe(false)
    })

  test('a compare-and-set fails wrongly, unless failedCas is set to drop', () => {
    const text = ['0 invoke write 1', '0 ok write 1', '1 invoke cas [1,2]', '1 fail cas [1,2]']
    const dropping = linearizable(configure({ failedCas: 'drop' }))
    expect(dropping(parseHistoryLines(...text), unlimited).valid).toBe(true)
  })

  test('a read returns 0 before any write, unless the initial value is set to 0', () => {
    const history = parseHistoryLines('0 invoke read', '0 ok read 0')
    expect(linearizable(configure({ initial: 0 }))(history, unlimited).valid).toBe(true)
    expect(check(history, unlimited).valid).toBe(false)
  })
})

describe('the checker agrees with brute force', () => {
  const numRuns = propertyRuns(3000)
  const subjects = {
    register: registerDataType,
    'cas-register': casRegisterDataType,
    kv: kvDataType,
  }
  for (const [name, subject] of Object.entries(subjects))
    test(`on random histories of a ${name}`, async () => {
      const checker = linearizable(subject.model)
      const seen = { true: 0, false: 0 }
      await assertWithCoverage(
        fc.property(randomHistories(subject as TestedDataType<unknown>, 6), (history) => {
          const linear = bruteForceLinearizable(history, subject.model)
          seen[`${linear}`]++
          const verdict = checker(history, unlimited)
          assert.equal(verdict.valid, linear)
          if (verdict.valid !== false) return
          const { ops } = verdict.anomalies[0]
          assert(!bruteForceLinearizable(restrictToOperations(history, ops), subject.model))
        }),
        { numRuns },
        () => expect(Math.min(seen.true, seen.false)).toBeGreaterThan(numRuns / 40),
      )
    })
})

describe('a proof', () => {
  test('of a stale read among thousands of operations has three operations', () => {
    const events: string[] = []
    for (let i = 0; i < 2000; i++) {
      const key = i % 5
      events.push(`${key} invoke write@${key} ${i}`, `${key} ok write@${key} ${i}`)
      const seen = i === 1700 ? i - 100 : i
      events.push(`9 invoke read@${key}`, `9 ok read@${key} ${seen}`)
    }
    const [anomaly] = requireAnomalies(check(parseHistoryLines(...events), unlimited))
    expect(anomaly.ops.length).toBe(3)
    expect(anomaly.type).toBe('stale-read')
    expect(anomaly.summary).toContain('key 0: process 9 read 1600')
  })

  for (const [name, subject] of Object.entries({
    register: registerDataType,
    'cas-register': casRegisterDataType,
  }))
    test(`for a ${name} is minimal: dropping any operation that no other depends on makes it linearizable`, async () => {
      const { model } = subject
      let proofs = 0
      await assertWithCoverage(
        fc.property(randomHistories(subject, 8), (history) => {
          const verdict = linearizable(model)(history, unlimited)
          if (verdict.valid !== false) return
          proofs++
          const { ops } = verdict.anomalies[0]
          const [part] = splitIntoParts(restrictToOperations(history, ops), model)
          for (const [dropped, op] of part!.ops.entries()) {
            // Dropping a possible cause of a kept operation would create a false violation, so skip those.
            const explains = part!.ops.some(
              (other, kept) =>
                kept !== dropped &&
                !model.pure(op) &&
                part!.end[kept]! > part!.start[dropped]! &&
                model.explains!(op, other),
            )
            if (explains) continue
            const rest = ops.filter((_, number) => number !== dropped)
            assert(bruteForceLinearizable(restrictToOperations(history, rest), model))
          }
        }),
        { numRuns: 1000 },
        () => expect(proofs).toBeGreaterThan(100),
      )
    })

  test('of at most five operations is found when a stale read is injected into a long valid history', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 2 ** 31 - 1 }), (random) => {
        const history = generateLinearizableHistory(random, 400)
        expect(check(history, unlimited).valid).toBe(true)
        const events = [...history]
        const at = events.findIndex(({ f, type, index }) => f === 'read' && type === 'ok' && index > 400)
        const { start } = [...history.operations()]
          .filter(({ completion }) => completion?.index === at)
          .map(({ invoke }) => ({ start: invoke.index }))[0]!
        // Pick a value that was certainly overwritten before the read began.
        const writes = [...history.operations()].filter(
          ({ invoke, completion }) => invoke.f === 'write' && (completion?.index ?? start) < start,
        )
        const newest = writes.at(-1)!
        const old = writes.find(({ completion }) => completion!.index < newest.invoke.index)!
        events[at] = { ...events[at]!, value: old.invoke.value }
        const verdict = check(History.from(events), unlimited)
        expect(requireAnomalies(verdict)[0].ops.length).toBeLessThanOrEqual(5)
      }),
      { numRuns: 200 },
    )
  })
})

describe('time and memory limits', () => {
  /**
   * A violation that is expensive to find: many concurrent updates with repeated values, then reads of 7, 5 and 7. Only
   * one compare-and-set goes from 5 to 7. The other way to reach 7 is from 9, which the register can never hold.
   */
  const hardHistory = (): History => {
    const text: string[] = []
    for (let i = 0; i < 30; i++) text.push(`${i} invoke cas [${i % 6},${(i * 5 + 1) % 6}]`)
    for (let i = 0; i < 30; i++) text.push(`${i} info cas [${i % 6},${(i * 5 + 1) % 6}] !timeout`)
    for (let i = 30; i < 50; i++) text.push(`${i} invoke write ${i % 6}`)
    for (let i = 30; i < 50; i++) text.push(`${i} ok write ${i % 6}`)
    text.push('61 invoke cas [5,7]', '62 invoke cas [7,5]', '63 invoke cas [9,7]')
    text.push('64 invoke cas [8,9]', '65 invoke cas [9,8]')
    for (const seen of [7, 5, 7]) text.push('60 invoke read', `60 ok read ${seen}`)
    return parseHistoryLines(...text)
  }

  test('end a check with an unknown verdict that gives the reason and the progress', () => {
    let polls = 0
    const limits: Limits = { exceeded: () => (++polls > 5 ? 'out of time (1 s)' : undefined) }
    const verdict = check(hardHistory(), limits)
    expect(verdict.valid).toBe('unknown')
    expect(verdict).toMatchObject({
      reason: expect.stringMatching(/^out of time \(1 s\): 1 of 1 keys undecided; hardest: .* of 23/),
    })
  })

  test('receive the size of the tables, and stop the check as soon as it exceeds the memory bound', () => {
    let peakBytes = 0
    const watching: Limits = {
      exceeded: (bytes) => {
        peakBytes = Math.max(peakBytes, bytes)
        return undefined
      },
    }
    expect(check(hardHistory(), watching).valid).toBe(false)
    expect(peakBytes).toBeGreaterThan(20_000)
    for (const share of [0.1, 0.5, 0.9]) {
      const bound = peakBytes * share
      let last = 0
      const limits: Limits = {
        exceeded: (bytes) => {
          expect(last).toBeLessThanOrEqual(bound)
          last = bytes
          return bytes > bound ? `out of memory (${bytes} bytes)` : undefined
        },
      }
      expect(check(hardHistory(), limits)).toMatchObject({
        reason: expect.stringMatching(/^out of memory \(\d+ bytes\)/),
      })
    }
  })

  test('do not hide a violation on another key', () => {
    const easy = parseHistoryLines('70 invoke read@z', '70 ok read@z 9')
    const both = History.from(
      [...hardHistory(), ...easy].map(({ index: _, time: __, ...event }) => ({
        key: 'h',
        ...event,
      })),
    )
    let polls = 0
    const limits: Limits = { exceeded: () => (++polls > 20 ? 'out of time' : undefined) }
    expect(check(both, limits).valid).toBe(false)
  })
})

test('an operation that the model does not support gives an unknown verdict that names it', () => {
  const verdict = plugin.check(parseHistoryLines('0 invoke add 1', '0 ok add 1'), unlimited)
  expect(verdict).toMatchObject({
    valid: 'unknown',
    reason: expect.stringContaining('operation 0: f "add": expected read, write, cas or delete'),
  })
})

test('a history of 200,000 operations on one key does not overflow the stack', () => {
  const events = Array.from({ length: 200_000 }, (_, i) => [
    { process: 0, type: 'invoke' as const, f: 'write', value: i },
    { process: 0, type: 'ok' as const, f: 'write', value: i },
  ]).flat()
  expect(check(History.from(events), unlimited).valid).toBe(true)
})
