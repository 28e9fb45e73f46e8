import { expect, test } from 'vitest'
import { findObservations } from '../../../checkers/shared/fault-events.ts'
import { drawRun, huntFactory, listInvalidRuns, simulateRun } from '../../../harness/testing/trials.ts'
import type { Write } from '../shared/transactions/messages.ts'
import { Tablet } from './tablet.ts'

const target = huntFactory('spanner', 5)

test('the correct build keeps its promises and recovers', async () => {
  expect(await listInvalidRuns(target({ bug: 'none' }), 2)).toEqual([])
})

test('the correct build keeps its promises with wrong clocks', async () => {
  const faults = ['clock-jump', 'clock-drift', 'clock-strobe', 'kill', 'partition']
  expect(await listInvalidRuns(target({ bug: 'none' }, { faults }), 2)).toEqual([])
})

// Regression: each leader abdicated in favour of a server that was just as uncertain.
test('a leader stays if all servers have learned the time over slow links', async () => {
  const episodes = [
    {
      at: 0,
      for: 4,
      fault: 'slow',
      plan: { links: { of: 'all' }, ms: 60, jitterMs: 0, distribution: 'uniform' },
    },
    { at: 0.5, for: 0.2, fault: 'kill', plan: { targets: ['n2', 'n3'] } },
    { at: 2.5, for: 0.2, fault: 'kill', plan: { targets: ['n1'] } },
  ]
  const options = { bug: 'none', 'uncertainty-ms': '300' }
  const run = drawRun(target(options, { workload: 'bank', nodes: 3 }), 1)
  const { verdict, simulated } = await simulateRun({
    ...run,
    timeLimitS: 8,
    schedule: { episodes },
  })
  expect(verdict).toMatchObject({ anomalies: [], reasons: [] })
  expect(findObservations(simulated.history, 'primaries').length).toBeLessThan(8)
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
