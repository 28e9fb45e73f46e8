import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import casRegister from '../../models/cas-register.ts'
import { splitIntoParts } from '../../shared/part.ts'
import { toRegisterColumns } from '../../shared/registers/registers.ts'
import {
  bruteForceLinearizable,
  parseHistoryLines,
  randomHistories,
  restrictToOperations,
} from '../../testing/histories.ts'
import { assertWithCoverage, propertyRuns } from '../../testing/runs.ts'
import { casRegisterDataType, registerDataType } from '../../testing/subjects.ts'
import { uniqueWriteHistories } from '../../testing/unique.ts'
import { requireAnomalies } from '../../testing/verdicts.ts'
import { findStaleReads } from './find-stale-reads.ts'
import { linearizable } from './index.ts'

const numRuns = propertyRuns(600)
const check = linearizable(casRegister)

const anomalies = (history: History) => requireAnomalies(check(history, unlimited))

describe('the stale read finder', () => {
  for (const subject of [registerDataType, casRegisterDataType])
    test(`raises no false alarm on a ${subject.model.name}, and finds most violations`, async () => {
      const seen = { refuted: 0, missed: 0 }
      await assertWithCoverage(
        fc.property(randomHistories(subject, 7), (history) => {
          const all = toRegisterColumns(history, casRegister.registers!)
          const refuted = findStaleReads(all, new Set(all.key), () => {}).size > 0
          const linear = bruteForceLinearizable(history, casRegister)
          if (refuted) expect(linear).toBe(false)
          if (!linear) seen[refuted ? 'refuted' : 'missed']++
        }),
        { numRuns },
        () => expect(seen.refuted).toBeGreaterThan(seen.missed),
      )
    })
})

describe('a proof for registers with unique values', () => {
  test('is minimal: dropping any operation that no other depends on makes it linearizable', async () => {
    let proofs = 0
    const histories = uniqueWriteHistories(9, { unknown: 10, wrong: 20, reportsFoundValue: true })
    await assertWithCoverage(
      fc.property(histories, (history) => {
        const verdict = check(history, unlimited)
        if (verdict.valid !== false) return
        for (const { ops } of verdict.anomalies) {
          proofs++
          expect(bruteForceLinearizable(restrictToOperations(history, ops), casRegister)).toBe(false)
          const [part] = splitIntoParts(restrictToOperations(history, ops), casRegister)
          for (const [gone, op] of part!.ops.entries()) {
            // Dropping the cause of a kept operation would create a false violation, so skip those.
            if (part!.ops.some((other, kept) => kept !== gone && casRegister.explains!(op, other))) continue
            const rest = ops.filter((_, number) => number !== gone)
            expect(bruteForceLinearizable(restrictToOperations(history, rest), casRegister)).toBe(true)
          }
        }
      }),
      { numRuns },
      () => expect(proofs).toBeGreaterThan(numRuns / 6),
    )
  })

  test('contains both compare-and-sets when each expects the value of the other', () => {
    const [{ type, ops, summary }] = anomalies(
      parseHistoryLines('0 invoke cas [1,2]', '1 invoke cas [2,1]', '0 ok cas [1,2]', '1 ok cas [2,1]'),
    )
    expect(ops).toEqual([0, 1])
    expect(type).toBe('nonlinearizable')
    expect(summary).toMatch(/^no order of these 2 operations explains them all/)
  })

  test('is found when an unrelated write spans both the overwrite and the stale read', () => {
    const [{ type, ops }] = anomalies(
      parseHistoryLines(
        '0 invoke write 1',
        '0 ok write 1',
        '1 invoke write 2',
        '2 invoke write 3',
        '2 ok write 3',
        '3 invoke read',
        '3 ok read 1',
        '1 ok write 2',
      ),
    )
    expect(ops).toEqual([0, 3, 5])
    expect(type).toBe('stale-read')
  })

  test('is found when an unrelated write begins after the overwrite and ends after the stale read', () => {
    const [{ type, ops }] = anomalies(
      parseHistoryLines(
        '0 invoke write 1',
        '0 ok write 1',
        '2 invoke write 3',
        '2 ok write 3',
        '1 invoke write 2',
        '3 invoke read',
        '3 ok read 1',
        '1 ok write 2',
      ),
    )
    expect(ops).toEqual([0, 2, 5])
    expect(type).toBe('stale-read')
  })

  /** Builds a sequential chain of compare-and-sets, followed by a read of one of its values. */
  const chain = (length: number, seen: number): History => {
    const text: string[] = ['0 invoke write 0', '0 ok write 0']
    for (let i = 0; i < length; i++) text.push(`0 invoke cas [${i},${i + 1}]`, `0 ok cas [${i},${i + 1}]`)
    return parseHistoryLines(...text, '1 invoke read', `1 ok read ${seen}`)
  }

  test('follows a chain of compare-and-sets back to the first write', () => {
    const [{ type, ops, summary }] = anomalies(chain(20, 3))
    expect(ops).toEqual([0, 2, 4, 6, 8, 42])
    expect(type).toBe('stale-read')
    expect(summary).toMatch(/^process 1 read 3 .* although process 0 did compare-and-set 3 to 4/)
  })

  test('has at most 64 operations in a chain of thousands, and still names the stale read', () => {
    const [{ type, ops, summary }] = anomalies(chain(5000, 4000))
    expect(ops.length).toBeLessThanOrEqual(64)
    expect(type).toBe('stale-read')
    expect(summary).toMatch(/^process 1 read 4000 .*; 4000 was last written before that, by/)
  })

  test('is reported for each violating key', () => {
    const text = ['a', 'b', 'c'].flatMap((key, process) => [
      `${process} invoke write@${key} 1`,
      `${process} ok write@${key} 1`,
      `${process} invoke read@${key}`,
      `${process} ok read@${key} ${key === 'b' ? 1 : null}`,
    ])
    const verdict = check(parseHistoryLines(...text), unlimited)
    expect(verdict).toMatchObject({ valid: false, stats: { violatingKeys: 2, keys: 3 } })
    expect(anomalies(parseHistoryLines(...text)).map(({ ops }) => ops)).toEqual([
      [0, 2],
      [8, 10],
    ])
  })
})
