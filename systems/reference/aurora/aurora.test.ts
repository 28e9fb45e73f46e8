import { describe, expect, test } from 'vitest'
import { SimDisk } from '../../../harness/backends/shared/simulated/disk.ts'
import type { Storage } from '../../../harness/index.ts'
import { drawRun, huntFactory, listInvalidRuns, simulateRun } from '../../../harness/testing/trials.ts'
import { listErrorReasons } from '../../../results/contracts/outcome.ts'
import { Segment } from './segment.ts'
import { executeStatement } from './statements.ts'
import { type LogRecord, lastValidLsn, reachedByQuorum } from './volume.ts'

/** The length of each run in seconds, long enough for a few faults. */
const TIME_LIMIT_S = 5

const target = huntFactory('aurora', TIME_LIMIT_S)

describe('aurora', () => {
  test('the correct build keeps its promises', async () => {
    expect(await listInvalidRuns(target({}, { nodes: 9 }), 4)).toEqual([])
  })

  test('the correct build survives the loss of a zone, and later of a disk', async () => {
    const episodes = [
      { at: 0.5, for: 2, fault: 'kill', plan: { targets: ['db-a', 'a1', 'a2'] } },
      { at: 3, for: 1, fault: 'wipe', plan: { targets: ['b1'] } },
    ]
    const run = drawRun(target({}, { nodes: 9, workload: 'set' }), 1)
    const { outcome, simulated } = await simulateRun({ ...run, schedule: { episodes } })
    expect(listErrorReasons(simulated.verdict)).toEqual([])
    expect(outcome).toBe('valid')
  })
})

describe('a segment', () => {
  const disk = (): Storage => new SimDisk().storage((then) => then())

  /** Builds a gapless chain of records with the given LSNs. Even LSNs end a mini-transaction. */
  const records = (...lsns: number[]): LogRecord[] =>
    lsns.map((lsn, place) => ({
      lsn,
      prev: lsns[place - 1] ?? 0,
      redo: { f: 'append', key: 'page', value: lsn },
      ends: lsn % 2 === 0,
    }))

  test('is complete up to the first gap, and advances when the gap is filled', () => {
    const segment = new Segment(disk(), [])
    const [one, two, three] = records(1, 2, 3)
    segment.add([three!, one!])
    expect([segment.scl, segment.highest]).toEqual([1, 3])
    segment.add([two!])
    expect([segment.scl, segment.consistent]).toEqual([3, 2])
  })

  test('builds a page as of any LSN in its gapless log', () => {
    const segment = new Segment(disk(), [])
    segment.add(records(1, 2, 3))
    expect(segment.page('page', 2)).toEqual([1, 2])
    expect(segment.page('page', 0)).toBeNull()
    expect(segment.page('page', 4)).toBeUndefined()
  })

  test('ignores records that a recovery annulled, even after a restart', () => {
    const storage = disk()
    const segment = new Segment(storage, [])
    segment.add(records(1, 2, 3))
    const truncations = [{ after: 2, upTo: 10 }]
    segment.truncate(truncations)
    segment.add([{ ...records(11)[0]!, prev: 2 }, ...records(1, 2, 3)])
    expect(segment.page('page', 11)).toEqual([1, 2, 11])
    expect(new Segment(storage, truncations).page('page', 11)).toEqual([1, 2, 11])
  })
})

test('lastValidLsn maps an annulled LSN to the last LSN before the annulled ranges', () => {
  const truncations = [
    { after: 5, upTo: 10 },
    { after: 10, upTo: 20 },
  ]
  expect([4, 5, 7, 10, 15, 21].map((lsn) => lastValidLsn(lsn, truncations))).toEqual([4, 5, 5, 5, 5, 21])
})

test('the LSN that a quorum of four has reached is the fourth-highest one reported', () => {
  expect(reachedByQuorum(4, [1, 9, 3, 7, 5])).toBe(3)
  expect(reachedByQuorum(4, [1, 9, 3])).toBe(-1)
})

test('a transaction reads its own writes', () => {
  const accesses = [
    ['r', 'x', null],
    ['w', 'x', 2],
    ['r', 'x', null],
  ] as const
  const { result, redo } = executeStatement({ f: 'txn', accesses }, () => 1)
  expect(result.value).toEqual([
    ['r', 'x', 1],
    ['w', 'x', 2],
    ['r', 'x', 2],
  ])
  expect(redo).toEqual([{ f: 'write', key: 'x', value: 2 }])
})
