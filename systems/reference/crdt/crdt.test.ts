import { describe, expect, test } from 'vitest'
import { huntFactory, listInvalidRuns } from '../../../harness/testing/trials.ts'
import { type CrdtObject, joinObjects } from './lattice.ts'

/** The length of each run in seconds, long enough for a few faults. */
const TIME_LIMIT_S = 6

const target = huntFactory('crdt', TIME_LIMIT_S)

describe('crdt', () => {
  test('the correct build keeps its promises', async () => {
    expect(await listInvalidRuns(target({}), 4)).toEqual([])
  })
})

describe('joining CRDT states', () => {
  const added = (update: number, dot: string): CrdtObject => ({
    updates: [update],
    state: { kind: 'dots', adds: { [dot]: { id: update, value: 1 } }, removed: {}, purges: {} },
  })
  const removed: CrdtObject = {
    updates: [3],
    state: { kind: 'dots', adds: {}, removed: { 'a/1': true }, purges: {} },
  }

  test('gives the same state in any order and with duplicates', () => {
    const parts = [added(1, 'a/1'), added(2, 'b/1'), removed]
    const all = (order: readonly CrdtObject[]) =>
      order.reduce<CrdtObject | undefined>((sum, part) => joinObjects(sum, part, 'none'), undefined)
    const once = all(parts)
    expect(all([...parts].reverse())).toEqual(once)
    expect(all([...parts, ...parts])).toEqual(once)
    expect(once!.updates).toEqual([1, 2, 3])
  })

  test('counts a duplicated counter state twice only with CD1', () => {
    const counter: CrdtObject = { updates: [1], state: { kind: 'counts', up: { a: 2 }, down: {} } }
    expect(joinObjects(counter, counter, 'none')).toEqual(counter)
    expect(joinObjects(counter, counter, 'CD1').state).toMatchObject({ up: { a: 4 } })
  })
})
