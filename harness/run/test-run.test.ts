import { describe, expect, test } from 'vitest'
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { simulatedEnvironment } from '../backends/sim/sim.ts'
import { loadCatalog } from '../base/catalog.ts'
import { planRun } from './plan.ts'
import { runInMemory } from './simulate.ts'
import { TestRun } from './test-run.ts'

const catalog = await loadCatalog()

/** The nodes that answered before and during the final reads of a short run with two clients. */
const readers = async (workload: string) => {
  const asked = { system: 'raft', workload, faults: [], options: {}, seed: 1 } as const
  const run = planRun(
    {
      ...asked,
      backend: 'sim',
      nodes: 5,
      concurrency: 2,
      timeLimitS: 2,
    },
    catalog,
  )
  const events = [...(await runInMemory(run, catalog)).history]
  const end = events.findIndex(({ value }) => JSON.stringify(value) === '{"kind":"phase","phase":"final"}')
  const nodes = (from: number, to?: number) => [
    ...new Set(
      events
        .slice(from, to)
        .filter(({ process, type }) => process !== 'nemesis' && type === 'ok')
        .map(({ node }) => node!),
    ),
  ]
  return { before: nodes(0, end).toSorted(), final: nodes(end).toSorted() }
}

describe.each(['set', 'register'])('%s', (workload) => {
  test('the final reads reach every node, even with fewer clients than nodes', async () => {
    expect(await readers(workload)).toEqual({
      before: ['n1', 'n2'],
      final: ['n1', 'n2', 'n3', 'n4', 'n5'],
    })
  })
})

test('times in the history count from the start of the clients, not of the cluster', async () => {
  const catalog = await loadCatalog()
  const asked = { system: 'raft', backend: 'sim', faults: [], options: {}, seed: 1 } as const
  const run = planRun({ ...asked, timeLimitS: 1 }, catalog)
  const simulation = simulatedEnvironment(run)
  const { clock, drive } = simulation
  const { signal } = new AbortController()
  const started = new Date('2026-01-02T03:04:05.678Z')
  const events: HistoryEvent[] = []
  let zero = -70e9
  const testRun = new TestRun({
    run,
    catalog,
    signal,
    environment: {
      ...simulation,
      clock: {
        now: () => clock.now() - zero,
        after: (ns, callback) => clock.after(ns, callback),
        soon: (callback) => clock.soon(callback),
      },
      restart: () => {
        zero = clock.now()
        return started
      },
    },
    log: { append: (event) => events.push(event), flush: () => {}, close: () => {} },
    onReady: () => {},
    onEvent: () => {},
    printLine: () => {},
  })
  await drive(testRun.execute())
  await drive(testRun.removeCluster())
  testRun.close()
  expect(events[0]!.time).toBe(0)
  expect(events.at(-1)!.time).toBeLessThan(10e9)
  expect(testRun.run.clockOrigin).toBe(started.toISOString())
})
