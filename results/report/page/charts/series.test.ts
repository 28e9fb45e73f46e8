import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type EventInput, History } from '../../../../checkers/core/history/history.ts'
import type { Operations } from '../../operations/operations.ts'
import { roundTripOperations } from '../../testing/operations.ts'
import {
  closeSteps,
  computeAvailability,
  computeThroughput,
  findRowsInWindow,
  latencyQuantiles,
  type Series,
} from './series.ts'

const ms = 1e6
const all = ({ columns }: Operations, f?: number) => ({ columns, f, endNs })

/** A random operation with its own process: start time, duration and outcome. */
const operation = fc.record({
  at: fc.integer({ min: 0, max: 9_999 }),
  took: fc.integer({ min: 1, max: 3_000 }),
  end: fc.constantFrom('ok', 'fail', 'refused', 'info', 'never'),
  f: fc.constantFrom('read', 'write'),
})
type Drawn = typeof operation extends fc.Arbitrary<infer T> ? T : never

const historyOf = (drawn: readonly Drawn[]): History =>
  History.from(
    drawn
      .flatMap(({ at, took, end, f }, process): EventInput[] => {
        const common = { process, f, value: null }
        const type = end === 'refused' ? 'fail' : end
        const error = end === 'fail' || end === 'info' ? { error: 'no' } : {}
        const begun = { ...common, type: 'invoke' as const, time: at * ms }
        if (type === 'never') return [begun]
        return [begun, { ...common, ...error, type, time: (at + took) * ms }]
      })
      .sort((a, b) => a.time! - b.time!),
  )

const endNs = 13_000 * ms
const whole = { from: 0, to: endNs }
const sum = (column: readonly (number | null)[]): number =>
  column.slice(0, -1).reduce<number>((total, n) => total + (n ?? 0), 0)

const property = async (holds: (drawn: readonly Drawn[], operations: Operations) => void): Promise<void> => {
  await fc.assert(
    fc.property(fc.array(operation, { minLength: 1, maxLength: 40 }), (drawn) => {
      holds(drawn, roundTripOperations(historyOf(drawn)))
    }),
    { numRuns: 60 },
  )
}

const column = ({ y }: Series, at: number) => y[at]!

describe('over the whole run', () => {
  test('rates add up to all completions, by outcome and kind', async () => {
    await property((drawn, operations) => {
      const { fs } = operations
      for (const f of [undefined, ...fs.keys()]) {
        const series = computeThroughput(all(operations, f), whole)
        const counts = [['ok'], ['fail', 'refused'], ['info']].map(
          (ends) => drawn.filter((one) => ends.includes(one.end) && (f === undefined || fs[f] === one.f)).length,
        )
        const sums = [0, 1, 2].map((at) => Math.round(sum(column(series, at)) * series.stepS))
        expect(sums).toEqual(counts)
      }
    })
  })

  test('quantiles are ordered, the median is an observed latency, and max is the slowest one', async () => {
    await property((drawn, operations) => {
      const { y } = latencyQuantiles(all(operations), whole, 'ok')
      const took = drawn.filter(({ end }) => end === 'ok').map((one) => one.took)
      const [p50, p95, p99, max] = y as [number[], number[], number[], number[]]
      expect(Math.max(-1, ...max.filter((n) => n !== null))).toBe(Math.max(-1, ...took))
      p50.forEach((median, bin) => {
        if (median === null) return
        expect(took).toContain(median)
        expect([median, p95[bin], p99[bin], max[bin]]).toEqual(
          [median, p95[bin]!, p99[bin]!, max[bin]!].toSorted((a, b) => a - b),
        )
      })
    })
  })
})

test.each(['ok', 'info', 'never'] as const)('an outage is at 0 %% while the only client waits, until %s', (end) => {
  const quick = [0, 100, 200, 300].map((at) => ({ at, took: 5, end: 'ok', f: 'read' }) as const)
  const operations = roundTripOperations(historyOf([...quick, { at: 1000, took: 9000, end, f: 'read' }]))
  const { x, y } = computeAvailability(all(operations), whole, operations)
  expect(new Set(y[0]!.filter((_, bin) => x[bin]! >= 1 && x[bin]! < 10))).toEqual(new Set([0]))
  expect(y[0]![0]).toBe(100)
})

test('a step before a gap keeps its width', () => {
  const [x, y] = closeSteps({ x: [0, 1, 2, 3], y: [[5, null, 7, null]] })
  expect(x.map(Math.round)).toEqual([0, 1, 1, 2, 3, 3])
  expect(y).toEqual([5, 5, null, 7, 7, null])
})

test('bin boundaries stay fixed when the window is panned', () => {
  const shown = all(roundTripOperations(historyOf([{ at: 5000, took: 10, end: 'ok', f: 'read' }])))
  const at = (from: number) => computeThroughput(shown, { from: from * ms, to: (from + 3000) * ms })
  const [here, there] = [at(4000), at(4123)]
  expect(here.stepS).toBe(there.stepS)
  for (const { x, stepS } of [here, there])
    for (const from of x) expect(Math.abs(from / stepS - Math.round(from / stepS))).toBeLessThan(1e-6)
  expect(here.x.filter((from) => there.x.includes(from)).length).toBeGreaterThan(100)
  // Boundaries are rounded: 0.3, not 0.30000000000000004.
  for (const { x } of [here, there]) expect(x).toEqual(x.map((from) => Number(from.toFixed(6))))
})

test('bins extend one window length to each side, clipped to the run', () => {
  const shown = all(roundTripOperations(historyOf([{ at: 5000, took: 10, end: 'ok', f: 'read' }])))
  const reach = (from: number, to: number) => {
    const { x } = computeThroughput(shown, { from: from * 1e9, to: to * 1e9 })
    return [x[0], x.at(-1)].map((s) => Math.round(s!))
  }
  expect(reach(4, 6)).toEqual([2, 8])
  expect(reach(0, 4)).toEqual([0, 8])
  expect(reach(9, 13)).toEqual([5, 13])
})

test('quantiles use the nearest rank, without interpolation', () => {
  const drawn = [4, 1, 3, 2].map((took, nth) => ({ at: nth, took, end: 'ok', f: 'read' }) as const)
  const { y } = latencyQuantiles(all(roundTripOperations(historyOf(drawn))), whole, 'ok')
  expect(y.map(([first]) => first)).toEqual([2, 4, 4, 4])
})

test('a time window selects the operations invoked within it, including at both ends', () => {
  const drawn = [0, 100, 100, 250, 900].map((at) => ({ at, took: 1, end: 'ok', f: 'read' }) as const)
  const { columns } = roundTripOperations(historyOf(drawn))
  expect(findRowsInWindow(columns, { from: 100 * ms, to: 250 * ms })).toEqual([1, 4])
  expect(findRowsInWindow(columns, { from: 901 * ms, to: 2000 * ms })).toEqual([5, 5])
})
