import { describe, expect, test } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { System } from '../../plugin/system.ts'
import { minimizeWith } from '../../testing/minimizer.ts'
import { simulateRun } from '../../testing/trials.ts'
import { withCalls } from '../minimize/reductions.ts'
import { simulationStrategy } from '../minimize/simulation-passes.ts'
import { drawRun, type Hunt } from './draw.ts'

const catalog = await loadCatalog()
const raft: Hunt = {
  system: 'raft',
  backend: 'sim',
  options: {},
  workload: 'register',
  faults: ['partition', 'kill', 'pause', 'lose-unsynced'],
  nodes: 3,
  timeLimitS: 4,
}
const stale: Hunt = { ...raft, options: { bug: 'RA3' } }

const textOf = async (target: Hunt, seed: number): Promise<string> => {
  const { simulated, verdicts } = await simulateRun(drawRun(target, seed, catalog), catalog)
  return JSON.stringify([[...simulated.history], simulated.executed.executed, verdicts])
}

/** The number of runs that the minimizer gets. */
const MAX_CANDIDATES = 400

/** With this seed, the bug shows. */
const STALE_SEED = 13

describe('a run of a hunt', () => {
  test('is identical for the same seed and different for another', async () => {
    const first = await textOf(raft, 1)
    expect(await textOf(raft, 1)).toBe(first)
    expect(await textOf(raft, 2)).not.toBe(first)
  })

  test('has none of the faults that the user has left out', () => {
    const { faults: _, ...open } = raft
    const listFaults = (hunt: Hunt) =>
      Array.from({ length: 40 }, (_, seed) => drawRun(hunt, seed, catalog).schedule.episodes)
        .flat()
        .map(({ fault }) => fault)
    expect(listFaults(open)).toContain('lose-unsynced')
    const others = listFaults({ ...open, withoutFaults: ['lose-unsynced'] })
    expect(others).toContain('kill')
    expect(others).not.toContain('lose-unsynced')
  })

  test('is valid for the correct build, despite faults', async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const trial = await simulateRun(drawRun(raft, seed, catalog), catalog)
      expect(trial.verdict.reasons).toEqual([])
      expect(trial.outcome).toBe('valid')
      const { faults, operations } = trial.activity
      expect(Object.keys(faults).length).toBeGreaterThan(0)
      expect(operations).toBeGreaterThan(50)
    }
  })

  test('reports a progress violation if the system never recovers after the heal', async () => {
    const ready = async ({ uptimeMs }: Cluster): Promise<void> => {
      if (uptimeMs() > 2000) throw new Error('nobody leads')
    }
    const stuck = { ...catalog.systems.get('raft')!, ready }
    const systems = new Map([...catalog.systems, ['stuck', stuck]])
    const run = drawRun({ ...raft, system: 'stuck' }, 1, { ...catalog, systems })
    const { outcome, proof } = await simulateRun(run, { ...catalog, systems })
    expect(outcome).toBe('violation')
    expect(proof).toMatchObject({ checker: 'progress', anomaly: { type: 'no-progress' } })
    expect(proof!.anomaly.summary).toContain('nobody leads')
  })

  test('reports a message storm if the nodes send more and more messages', async () => {
    const correct = catalog.systems.get('raft')!
    const program: System['program'] = (peer, peers, options) => (world) => {
      const node = correct.program!(peer, peers, options)(world)
      const send = (): void => world.send(peers[0]!.name, { type: 'echo' })
      world.after(1000, send)
      return {
        receive(message) {
          if (message.body.type !== 'echo') return node.receive(message)
          send()
          send()
        },
      }
    }
    const systems = new Map([...catalog.systems, ['stormy', { ...correct, program }]])
    const run = drawRun({ ...raft, system: 'stormy' }, 1, { ...catalog, systems })
    const { outcome, proof } = await simulateRun(run, { ...catalog, systems })
    expect(outcome).toBe('violation')
    expect(proof).toMatchObject({ checker: 'progress', anomaly: { type: 'message-storm' } })
  })
})

describe('shrinking', () => {
  test('leaves few operations and faults that still reproduce the violation', async () => {
    const found = (await simulateRun(drawRun(stale, STALE_SEED, catalog))).findViolation()!
    const { smallest } = await minimizeWith(simulationStrategy, found, {
      catalog,
      maxRuns: MAX_CANDIDATES,
      show: async (run) => (await simulateRun(run)).findViolation(found.anomaly.type),
    })
    const { schedule } = smallest.run
    expect(schedule.episodes.length).toBeLessThanOrEqual(2)
    expect(schedule.calls!.length).toBeLessThanOrEqual(10)
    const again = await simulateRun(smallest.run, catalog)
    expect(again.verdict.anomalies).toContainEqual(smallest.anomaly)
  })
})

test('a minimized run cannot make a correct lock look broken by acquiring it twice', async () => {
  const target: Hunt = {
    system: 'zookeeper-like',
    backend: 'sim',
    options: {},
    workload: 'lock',
    faults: [],
    timeLimitS: 1,
  }
  const acquire = { f: 'acquire', key: 0, value: { ttlMs: 2000 } }
  const calls = [1, 1, 0].map((thread, nth) => ({ ...acquire, thread, at: nth / 10 }))
  const { proof } = await simulateRun(withCalls(drawRun(target, 1, catalog), calls), catalog)
  expect(proof).toBeUndefined()
})

describe('a parameter that the user gives', () => {
  const drawMany = (given: Partial<Hunt>) =>
    Array.from({ length: 20 }, (_, seed) => drawRun({ ...raft, ...given }, seed, catalog))

  test.each<Partial<Hunt>>([
    { concurrency: 2 },
    { rate: 7 },
    { placement: 'pairs' },
    { operationTimeoutMs: 500 },
    { lenientFaults: true },
    { expectAvailability: 0.5 },
    { timeLimitS: 9, quietTimeS: 3 },
  ])('holds in every run of a hunt: %j', (given) => {
    for (const run of drawMany(given)) expect(run).toMatchObject(given)
  })

  test('chooses the schedule, if it is a template', () => {
    const { faults: _, ...open } = raft
    const hunt = { ...open, template: 'kill-all-quickly', timeLimitS: 30 }
    for (let seed = 1; seed <= 5; seed++) expect(drawRun(hunt, seed, catalog).faults).toEqual(['kill'])
  })

  test('keeps faults out of the quiet time', () => {
    for (const { schedule } of drawMany({ timeLimitS: 9, quietTimeS: 6 }))
      for (const { at = 0 } of schedule.episodes) expect(at).toBeLessThanOrEqual(3)
  })
})
