import { expect, test } from 'vitest'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import type { VerdictRecord } from '../contracts/run.ts'
import { buildConvergenceSeries } from './node-series.ts'

const verdict: VerdictRecord = {
  version: 3,
  input: 'x',
  valid: true,
  outcome: 'valid',
  anomalies: [],
  reasons: [],
  notes: [],
  checkers: { eventual: { valid: true, stats: { convergenceMs: 250 } } },
}

const read = (at: number, node: string, value: unknown, key?: string): EventInput[] => {
  const common = { process: at, f: 'read', node, ...(key === undefined ? {} : { key }) }
  return [
    { ...common, type: 'invoke', value: null, time: at * 1e9 },
    { ...common, type: 'ok', value, time: at * 1e9 + 1e6 },
  ]
}

test('the series of a node sums the sizes of its latest reads over all keys', () => {
  const history = History.from([
    ...read(1, 'n1', [1, 2], 'a'),
    ...read(2, 'n2', [1], 'a'),
    ...read(3, 'n1', [7], 'b'),
    ...read(4, 'n2', { updates: [1, 2, 3], state: {} }, 'b'),
    ...read(5, 'n1', [1, 2, 3], 'a'),
  ])
  const found = buildConvergenceSeries(history, verdict, 100)!
  expect(found.x).toEqual([1.001, 2.001, 3.001, 4.001, 5.001])
  expect(found.nodes).toEqual([
    { name: 'n1', values: [2, 2, 3, 3, 4] },
    { name: 'n2', values: [null, 1, 1, 4, 4] },
  ])
})

test('a read counts for the node that has served it', () => {
  const [start, end] = read(1, 'n1', [1, 2], 'a')
  const history = History.from([start, { ...end, servedBy: 'n2' }, ...read(2, 'n3', [1], 'a')])
  expect(buildConvergenceSeries(history, verdict, 100).nodes.map(({ name }) => name)).toEqual(['n2', 'n3'])
})

test('the series records when updates stopped and when the replicas converged', () => {
  const add: EventInput[] = [
    { type: 'invoke', process: 0, f: 'add', value: 1, time: 0 },
    { type: 'ok', process: 0, f: 'add', value: 1, time: 5e8 },
  ]
  const history = History.from([...add, ...read(1, 'n1', [1]), ...read(2, 'n2', [1])])
  expect(buildConvergenceSeries(history, verdict, 100)).toMatchObject({ restS: 0.5, agreedS: 0.75 })
})

test('a long run is downsampled but keeps its last read', () => {
  const events = Array.from({ length: 1000 }, (_, at) => read(at, `n${at % 2}`, Array(at).fill(0)))
  const { x, nodes } = buildConvergenceSeries(History.from(events.flat()), verdict, 100)!
  expect(x.length).toBeLessThanOrEqual(101)
  expect(nodes[1]!.values.at(-1)).toBe(999)
})

test('there is no series if only one node was read or reads do not return lists', () => {
  expect(buildConvergenceSeries(History.from(read(1, 'n1', [1])), verdict, 10)).toBeUndefined()
  const registers = History.from([...read(1, 'n1', 5), ...read(2, 'n2', 5)])
  expect(buildConvergenceSeries(registers, verdict, 10)).toBeUndefined()
})
