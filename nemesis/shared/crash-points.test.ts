import { expect, test } from 'vitest'
import type { RecordedRun, UnsyncedChange } from '../../harness/index.ts'
import { listSyncCrashPoints, listUnsyncedCrashPoints } from './crash-points.ts'

const write = (position: number, file: string, precedesSend = false): UnsyncedChange => ({
  position,
  action: 'write',
  file,
  detail: `${position}`,
  needs: [],
  canTear: false,
  precedesSend,
})

const sync = (at: number, node: string, file: string, changes = [write(1, file)]) =>
  ({ type: 'sync', at, node, call: 'fsync', file, changes }) as const

const replicas = ['n1', 'n2', 'n3'].map((name) => ({ name, role: 'server', serves: true }))

const toRun = (events: RecordedRun['events'], more: Partial<RecordedRun> = {}): RecordedRun => ({
  calls: [],
  events,
  fromS: 0,
  untilS: 9,
  topology: { members: replicas, hasPrimaries: false },
  ...more,
})

test('similar syncs of replicas are one place, at which all lose power before any has the last write', () => {
  const points = listSyncCrashPoints(
    toRun([
      ...replicas.map(({ name }, index) => sync(1.005 + index / 1000, name, 'wal/0009.log')),
      ...replicas.toReversed().map(({ name }, index) => sync(2.005 + index / 1000, name, 'wal/000a1.log')),
    ]),
  )
  const call = { targets: ['n1', 'n2', 'n3'], caller: 'n3', call: 'sync-end', nth: 1 }
  expect(points.filter(({ rank }) => rank === 0)).toMatchObject([
    { at: 2, plan: { ...call, keeps: { n3: 'none' } } },
    { at: 2, plan: { ...call, keeps: { n3: 'all' } } },
  ])
})

test('a breakpoint is not set so close to a sync that its count would be unclear', () => {
  const points = listSyncCrashPoints(toRun([sync(1.0002, 'n1', 'log'), sync(1.005, 'n1', 'index')]))
  expect(points.at(-1)).toMatchObject({ at: 0.99, plan: { nth: 2 } })
})

test('a sync of many pages has a bounded number of distinct states', () => {
  const changes = Array.from({ length: 64 }, (_, index) => write(101 + index, 'db'))
  const lists = listSyncCrashPoints(toRun([sync(1, 'n1', 'db', changes)])).map(({ plan }) => plan.keeps.n1)
  expect([lists.length, new Set(lists).size]).toEqual([20, 20])
  expect(lists.slice(0, 4)).toEqual(['none', 'all', '1-100, 164', '1-163'])
})

const LATE_SYNC = [
  sync(1, 'n2', 'log', [write(1, 'log', true), write(2, 'log')]),
  { type: 'unsynced', at: 2, node: 'n2', changes: [write(1, 'log', true)] },
] as const

test('the loss of a change that may have been acknowledged before its sync comes first', () => {
  const findFirst = (changes: UnsyncedChange[]) =>
    listSyncCrashPoints(toRun([sync(0.5, 'n2', 'db'), sync(1, 'n2', 'log', changes)]))
      .filter(({ rank }) => rank < 0)
      .map(({ at, plan }) => [at, plan.keeps.n2])
  expect(findFirst([write(1, 'log', true)])).toEqual([[0.99, 'none']])
  // A file that is never synced says nothing about this sync.
  expect(findFirst([write(1, 'hints', true), write(2, 'log')])).toEqual([])
})

const listSurvivors = (run: RecordedRun) =>
  [...listSyncCrashPoints(run), ...listUnsyncedCrashPoints(run)].map(({ plan }) => plan.keeps.n2)

test('a system that promises no durability keeps what it may have acknowledged', () => {
  expect(listSurvivors(toRun(LATE_SYNC))).toEqual(['none', 'all', '2', '1', 'none'])
  expect(listSurvivors(toRun(LATE_SYNC, { mayLoseWrites: true }))).toEqual(['1', 'all'])
})

test('the database of an application gets few and late states, and keeps what it may have acknowledged', () => {
  const members = [replicas[0]!, { name: 'n2', role: 'db', serves: false }]
  const topology = { members, hasPrimaries: false, dependencies: [{ from: 'server', to: 'db' }] }
  expect(listSurvivors(toRun(LATE_SYNC, { topology }))).toEqual(['1', 'all'])
  const syncs = [...'ghijk'].map((file, index) => sync(1 + index, 'n2', file))
  const ranks = listSyncCrashPoints(toRun(syncs, { topology })).map(({ rank }) => rank)
  expect(ranks).toEqual([2, 2, 2, 2, 2, 2])
})
