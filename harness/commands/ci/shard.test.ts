/** Every case is in exactly one shard, every machine computes the same split, and shards take about equally long. */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { estimateMs as estimateRunMs } from '../../backends/index.ts'
import type { Case } from './case.ts'
import { parseShard, selectShard } from './shard.ts'
import { makeCase } from './testing/cases.ts'

const anyCases = fc
  .array(
    fc.record({
      timeLimitS: fc.integer({ min: 1, max: 600 }),
      backend: fc.constantFrom('docker', 'sim'),
    }),
    {
      minLength: 1,
      maxLength: 60,
    },
  )
  .map((some) => some.map(({ timeLimitS, backend }, nth) => makeCase(`${nth}`, { backend, timeLimitS })))

const estimateMs = ({ run }: Case): number => estimateRunMs(run)

const sumOf = (some: readonly number[]): number => some.reduce((sum, one) => sum + one, 0)

/** The optimal makespan (duration of the longest shard), by brute force over all assignments. */
const best = ([cost, ...rest]: readonly number[], of: number, loads = Array(of).fill(0)): number =>
  cost === undefined
    ? Math.max(...loads)
    : Math.min(...loads.map((load, at) => best(rest, of, loads.with(at, load + cost))))

describe('shards', () => {
  test('together contain every case exactly once, in the order of the matrix', async () => {
    await fc.assert(
      fc.property(anyCases, fc.integer({ min: 1, max: 8 }), (cases, of) => {
        const parts = Array.from({ length: of }, (_, nth) => selectShard(cases, { index: nth + 1, of }))
        const places = parts.map((part) => part.map((one) => cases.indexOf(one)))
        for (const part of places) expect(part).toEqual(part.toSorted((a, b) => a - b))
        expect(places.flat().toSorted((a, b) => a - b)).toEqual([...cases.keys()])
      }),
    )
  })

  test('take about the same time: none is longer than 4/3 of the optimum', async () => {
    const few = fc.array(fc.integer({ min: 1, max: 600 }), { minLength: 1, maxLength: 7 })
    await fc.assert(
      fc.property(few, fc.integer({ min: 1, max: 3 }), (times, of) => {
        const cases = times.map((timeLimitS, nth) => makeCase(`${nth}`, { timeLimitS }))
        const loads = Array.from({ length: of }, (_, nth) =>
          sumOf(selectShard(cases, { index: nth + 1, of }).map(estimateMs)),
        )
        expect(Math.max(...loads)).toBeLessThanOrEqual((4 / 3) * best(cases.map(estimateMs), of) + 1e-6)
      }),
      { examples: [[[100, 100, 220], 2]] },
    )
  })

  test('are the same on every machine', () => {
    const cases = Array.from({ length: 20 }, (_, nth) => makeCase(`${nth}`))
    const again = cases.map((one) => ({ ...one }))
    for (const index of [1, 2, 3])
      expect(selectShard(again, { index, of: 3 }).map(({ name }) => name)).toEqual(
        selectShard(cases, { index, of: 3 }).map(({ name }) => name),
      )
  })

  test('are given as PART/PARTS, and malformed values are rejected', () => {
    expect(parseShard('2/3')).toEqual({ index: 2, of: 3 })
    for (const text of ['0/3', '4/3', '1', '1/0', 'a/b', '-1/3'])
      expect(() => parseShard(text)).toThrow(`--shard ${text}: expected PART/PARTS, such as 1/3`)
  })
})
