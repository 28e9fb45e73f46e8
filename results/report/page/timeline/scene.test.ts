import { expect, test } from 'vitest'
import { History } from '../../../../checkers/core/history/history.ts'
import { pageData } from '../../render/page-data.ts'
import { sampleRun } from '../../sample.test-helper.ts'
import { roundTripOperations } from '../../testing/operations.ts'
import { describeHit, formatBarLabel } from './describe.ts'
import { computeGeometry, computeHeights, FAULTS_TOP, GUTTER, NODE_ROW, rowTop, timeToX, xToTime } from './geometry.ts'
import { findItemAt } from './hit.ts'
import { assignLanes } from './lanes.ts'
import { buildScene } from './scene.ts'

const sample = sampleRun('set')
const clock = (second: number, offsets: Readonly<Record<string, number>>) => ({
  type: 'info' as const,
  process: 'nemesis' as const,
  f: 'observe',
  time: second * 1e9,
  value: { kind: 'clock', offsets },
})
const history = History.from(
  [
    ...[...sample.history].map(({ index, ...event }) => event),
    clock(5, { n1: 0, n2: 0 }),
    clock(20, { n1: 0, n2: -90_000 }),
    clock(22, { n1: 0, n2: 0 }),
  ].toSorted((a, b) => a.time - b.time),
)
const page = pageData({ ...sample, history })
const operations = roundTripOperations(history)
const { timeline, clocks } = page
const lanes = assignLanes(operations, timeline.threads, timeline.endNs)
const scene = buildScene({ operations, lanes, matches: undefined, timeline, clocks })
const geometry = computeGeometry(scene, 1000, { from: 0, to: timeline.endNs }, 0)

const textAt = (seconds: number, y: number): string => {
  const hit = findItemAt(scene, geometry, timeToX(geometry, seconds * 1e9), y)
  return hit === undefined ? 'nothing' : describeHit(scene, hit).join('\n')
}
const nodeY = (at: number) => geometry.nodesTop + (at + 0.5) * NODE_ROW

test('a node row has its periods as leader, its faults and its clock offset', () => {
  expect(scene.nodes.map(({ name }) => name)).toEqual(['n1', 'n2', 'n3'])
  const [n1, n2] = scene.nodes
  expect(n1!.led.map(({ from, to }) => [from / 1e9, to / 1e9])).toEqual([
    [0.01, 14.9],
    [43, 62],
  ])
  expect(n2!.faults.map(({ name }) => name)).toEqual(['partition #2'])
  expect(textAt(5, nodeY(0))).toMatch(/^n1\nleads from 0\.010 to 14\.900 s/)
  expect(textAt(21, nodeY(1))).toContain('clock 1.5 min behind')
  expect(textAt(25, nodeY(1))).toContain('partition #2 on n2 (isolate primary)')
})

test('a leader change is recorded when a new leader appears, not when an old one steps down', () => {
  expect(timeline.leaderChanges.map(({ timeNs }) => timeNs / 1e9)).toEqual([10, 26, 43])
})

test('overlapping faults get separate label lines, up to three', () => {
  const [fault] = timeline.faults
  const spans = [
    [0, 10],
    [5, 15],
    [6, 7],
    [8, 9],
    [10, 12],
    [16, 20],
  ] as const
  const faults = spans.map(([fromNs, toNs]) => ({ ...fault!, fromNs: fromNs!, toNs: toNs! }))
  const crowded = { ...timeline, faults }
  const { faultLines } = buildScene({ ...scene, timeline: crowded, clocks })
  expect(faultLines).toEqual([0, 1, 2, 2, 0, 0])
})

test('hit testing finds the fault or operation drawn at a point', () => {
  expect(findItemAt(scene, geometry, GUTTER - 1, 300)).toBe(undefined)
  expect(textAt(10, FAULTS_TOP + 8)).toMatch(/^partition #1 on n1/)
  const { columns } = operations
  for (const place of [0, 17, 400, operations.length - 1]) {
    const from = columns.from[place]!
    const close = computeGeometry(scene, 1000, { from: from - 5e6, to: from + 5e6 }, 0)
    const y = rowTop(close, scene.rowOf(place)!) + close.laneHeight / 2
    const x = timeToX(close, from) + 1
    expect(xToTime(close, x - 1)).toBeCloseTo(from, -1)
    expect(findItemAt(scene, close, x, y)).toEqual({ kind: 'operation', place })
  }
})

test('lanes that a filter leaves empty take no room', () => {
  const matches = new Uint8Array(operations.length)
  matches[3] = 1
  const one = buildScene({ ...scene, matches, clocks })
  expect(one.rows.map(({ lane }) => lane)).toEqual([lanes.laneOf[3]])
  expect(one.rowOf(3)).toBe(0)
  expect(computeHeights(one).height).toBeLessThan(computeHeights(scene).height)
})

test('a bar shows a transaction in the same short form as a proof', () => {
  const append = ['append', 'x', 1]
  const transactions = History.from([
    { process: 0, type: 'invoke', f: 'txn', value: [append, ['r', 'y', null]] },
    { process: 0, type: 'ok', f: 'txn', value: [append, ['r', 'y', [1, 2]]] },
    { process: 0, type: 'invoke', f: 'txn', value: [append] },
    { process: 1, type: 'invoke', f: 'write', value: [[1, 2]] },
  ])
  const shown = { ...scene, operations: roundTripOperations(transactions) }
  expect([0, 1, 2].map((place) => formatBarLabel(shown, place))).toEqual([
    'append x 1 · r y [1, 2]',
    'append x 1',
    'write [[1,2]]',
  ])
})
