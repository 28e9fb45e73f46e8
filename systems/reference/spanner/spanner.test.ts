import { expect, test } from 'vitest'
import { huntFactory, listInvalidRuns } from '../../../harness/testing/trials.ts'
import type { Write } from '../shared/transactions/messages.ts'
import { Tablet } from './tablet.ts'

const target = huntFactory('spanner', 5)

test('the correct build keeps its promises and recovers', async () => {
  expect(await listInvalidRuns(target({ bug: 'none' }), 10)).toEqual([])
})

test('the correct build keeps its promises with wrong clocks', async () => {
  const faults = ['clock-jump', 'clock-drift', 'clock-strobe', 'kill', 'partition']
  expect(await listInvalidRuns(target({ bug: 'none' }, { faults }), 8)).toEqual([])
})

test('reads as of a timestamp find the right version, whatever the order of the commits', () => {
  const tablet = new Tablet()
  const write = (stamp: number, writes: readonly Write[]) =>
    tablet.apply({ f: 'decide', transaction: `t${stamp}`, stamp, writes })
  write(20, [['t:b', 2]])
  write(10, [
    ['t:a', 1],
    ['t:b', 1],
  ])
  expect(tablet.read({ keys: ['t:a', 't:b', 'x'] }, 15)).toEqual({ values: [1, 1, null] })
  expect(tablet.read({ partition: 't' })).toEqual({
    rows: [
      ['t:b', 2],
      ['t:a', 1],
    ],
  })
  const copy = new Tablet()
  copy.restore(tablet.snapshot())
  expect(copy.read({ keys: ['t:b'] }, 9)).toEqual({ values: [null] })
  expect(copy.latestStamp).toBe(20)
})
