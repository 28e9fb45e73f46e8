/** Which events of a recorded run count as rare moments. */
import { expect, test } from 'vitest'
import type { RunRecord } from '../../../results/run.ts'
import { random } from '../../base/random.ts'
import type { Recording } from '../../plugin/recording.ts'
import { RareEventFinder } from './moments.ts'

const members = ['n1', 'n2', 'n3'].map((name) => ({ name, role: 'node', serves: true }))
const PARTITION = { at: 4, for: 2, fault: 'partition', plan: {} }
const sync = (file: string, at: number) => ({ type: 'sync', node: 'n1', file, at })
const request = (words: string, at: number, from = 'n1') => ({
  type: 'request',
  from,
  to: 'n2',
  words,
  at,
})
const times = Array.from({ length: 200 }, (_, nth) => 0.05 * (nth + 1))
const usual = times.flatMap((at, nth) => [sync(`wal/${nth}.log`, at), request('append', at)])
const calls = times.map((at) => ({ at, endS: at, outcome: 'ok' }))

/** Takes moments from a run of 10 s with a partition, in which these events come on top of the usual ones. */
const take = (rare: readonly object[], count = 1, episode: object = PARTITION) => {
  const moments = new RareEventFinder()
  const run = { members, timeLimitS: 10, schedule: { episodes: [episode] } } as RunRecord
  moments.learn(run, { calls, events: [...usual, ...rare] } as unknown as Recording)
  return Array.from({ length: count }, () => moments.take(random(1)))
    .filter((moment) => moment !== undefined)
    .map(({ kind, node, at }) => `${kind}: ${node} at ${at}`)
}

test('a log is not rare, although each of its files has another name', () => {
  expect(take([])).toEqual([])
})

test('each kind has its turn, and the first snapshot stands for the later ones', () => {
  const syncs = [sync('snap/1', 2), sync('snap/2', 3), sync('vote', 5), sync('snap/3', 6.5)]
  expect(take(syncs, 3)).toEqual([
    'sync of snap/#, without a fault: n1 at 2',
    'sync of vote, during a fault: n1 at 5',
    'sync of snap/#, after a fault: n1 at 6.5',
  ])
})

test('a request is rare if it goes from node to node, comes again, and comes only around faults', () => {
  const thrice = (from?: string) => [5, 5.1, 5.2].map((at) => request('vote', at, from))
  expect(take(thrice())).toEqual(['request vote, during a fault: n2 at 5'])
  expect(take(thrice('clients'))).toEqual([])
  expect(take(thrice().slice(1))).toEqual([])
  expect(take([request('vote', 2), ...thrice()])).toEqual([])
})

test('a run is not cut before it has data to lose, or while a fault waits for its event', () => {
  expect(take([sync('snap', 0.1)])).toEqual([])
  expect(take([sync('snap', 5)], 1, { ...PARTITION, aim: { on: 'leader-change' } })).toEqual([])
})
