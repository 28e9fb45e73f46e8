import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { NONE } from '../../core/history/history.ts'
import { type RegisterSettings, UnsupportedOperationError } from '../../core/model.ts'
import { configure } from '../../models/cas-register.ts'
import { parseHistoryLines, randomHistories } from '../../testing/histories.ts'
import { casRegisterDataType } from '../../testing/subjects.ts'
import { NEVER, splitIntoParts } from '../part.ts'
import { toRegisterColumns } from './registers.ts'
import { VersionTable } from './versions.ts'

const settings: RegisterSettings = { initial: null, failedCas: 'observe', cas: true }

describe('the columns of a register history', () => {
  test('hold the same operations and values that the cas-register model parses', async () => {
    const choice = fc.constantFrom('observe' as const, 'drop' as const)
    await fc.assert(
      fc.property(randomHistories(casRegisterDataType, 9), choice, (history, failedCas) => {
        const model = configure({ failedCas })
        const found = toRegisterColumns(history, { ...settings, failedCas })
        const value = (version: number) => (version === NONE ? undefined : { value: found.versions.value(version) })
        const ours = Array.from({ length: found.size }, (_, op) => ({
          start: found.start[op]!,
          end: found.end[op]!,
          observed: value(found.observed[op]!),
          installed: value(found.installed[op]!),
          differs: value(found.differs.get(op) ?? NONE),
        }))
        const theirs = splitIntoParts(history, model).flatMap((part) =>
          part.ops.map((op, number) => ({
            start: part.start[number]!,
            end: part.end[number]!,
            observed: model.observed!(op),
            installed: model.installed!(op),
            differs: op.f === 'differs' ? { value: op.from } : undefined,
          })),
        )
        expect(ours).toEqual(theirs.toSorted((a, b) => a.start - b.start))
      }),
      { numRuns: 2000 },
    )
  })

  test('give equal values different versions under different keys, or under no key', () => {
    const { key, installed, versions } = toRegisterColumns(
      parseHistoryLines('0 invoke write@x 1', '1 invoke write@y 1', '2 invoke write 1', '3 invoke write@x 1'),
      settings,
    )
    expect([...key]).toEqual([0, 1, 2, 0])
    expect(installed[0]).toBe(installed[3])
    expect(new Set(installed).size).toBe(3)
    expect([...installed].map((version) => versions.key(version))).toEqual([0, 1, 2, 0])
  })

  test('record NEVER as the end of an indeterminate operation', () => {
    const { end } = toRegisterColumns(
      parseHistoryLines('0 invoke write 1', '0 info write 1', '1 invoke write 2'),
      settings,
    )
    expect([...end]).toEqual([NEVER, NEVER])
  })

  test('reject unsupported and malformed operations', () => {
    expect(() => toRegisterColumns(parseHistoryLines('0 invoke pop 1'), settings)).toThrow(
      new UnsupportedOperationError('operation 0: f "pop": expected read, write, cas or delete'),
    )
    expect(() => toRegisterColumns(parseHistoryLines('0 invoke cas 1'), settings)).toThrow(/cas of 1: expected \[from/)
    expect(() => toRegisterColumns(parseHistoryLines('0 invoke cas [1,2]'), { ...settings, cas: false })).toThrow(
      'f "cas": expected read, write or delete',
    )
  })
})

describe('version numbers', () => {
  test('are equal exactly when both key and value are equal', async () => {
    const value = fc.oneof(
      fc.integer({ min: -3, max: 3 }),
      fc.constantFrom(null, 'a', '1', 1.5, 2 ** 40, true, -0),
      fc.array(fc.nat(1), { maxLength: 2 }),
    )
    // The three ranges are: empty, narrow enough for the direct table, and too wide for it.
    const span = fc.constantFrom(
      { least: Number.POSITIVE_INFINITY, greatest: Number.NEGATIVE_INFINITY },
      { least: -1, greatest: 1 },
      { least: -3, greatest: 2 ** 30 },
    )
    await fc.assert(
      fc.property(fc.array(fc.tuple(fc.nat(3), value), { maxLength: 60 }), span, (pairs, near) => {
        const versions = new VersionTable(4, null, 2, near)
        const numbers = new Map<string, number>()
        for (const [key, given] of pairs) {
          const version = versions.of(key, given)
          const text = JSON.stringify([key, given === 0 ? 0 : given])
          expect(numbers.get(text) ?? version).toBe(version)
          if (![...numbers].some(([, known]) => known === version)) numbers.set(text, version)
          else expect(numbers.get(text)).toBe(version)
          expect(versions.key(version)).toBe(key)
          if (given === null) expect(version).toBe(key)
        }
      }),
    )
  })
})
