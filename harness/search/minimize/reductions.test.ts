import { describe, expect, test } from 'vitest'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { ExecutedSchedule, PlannedCall, PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { planRun } from '../../run/plan.ts'
import {
  faultsOnAllPackets,
  fewerClients,
  fewerNodes,
  replaceTriggers,
  shorterFaults,
  shorterGaps,
  simplerTargets,
  slowDownRun,
  smallerOptions,
  withCalls,
  withEpisodes,
  withoutInitialDelay,
} from './reductions.ts'

const catalog = await loadCatalog()
const raft = catalog.systems.get('raft')!

const call = (at: number, thread: number): PlannedCall => ({ at, thread, f: 'read', value: null })
const kill: PlannedEpisode = { at: 3, for: 2, fault: 'kill', plan: { targets: ['n1', 'n2'] } }

const runOf = (episodes: readonly PlannedEpisode[], calls: readonly PlannedCall[]): RunRecord => {
  const request = { system: 'raft', faults: [], backend: 'sim' as const, seed: 1, rate: 10 }
  const around = { nodes: 5, concurrency: 9, timeLimitS: 20, operationTimeoutMs: 2000 }
  const run = planRun({ ...request, ...around, options: { 'snapshot-after': '100' } }, catalog)
  return withCalls(withEpisodes(run, episodes), calls)
}
const run = runOf([kill], [call(2, 1), call(2.5, 6), call(8, 3)])
const threads = ({ schedule }: RunRecord) => schedule.calls!.map(({ thread }) => thread)
const times = ({ schedule }: RunRecord) => schedule.calls!.map(({ at }) => at)
const plans = (runs: readonly RunRecord[]) => runs.map(({ schedule }) => schedule.episodes[0]!.plan)

test('the time limit shrinks to fit the remaining calls and episodes', () => {
  expect(run.timeLimitS).toBe(9)
  expect(withCalls(run, []).timeLimitS).toBe(5)
  expect(withEpisodes(run, []).faults).toEqual([])
})

describe('fewer clients', () => {
  test('repeated reduction ends with a single client, and never adds clients', () => {
    let smallest = run
    for (let steps = 0; steps < 50; steps++) {
      const [next] = fewerClients(smallest)
      if (next === undefined) break
      expect(next.schedule.calls).toHaveLength(3)
      expect(next.concurrency).toBeLessThanOrEqual(smallest.concurrency)
      smallest = next
    }
    expect([threads(smallest), smallest.concurrency]).toEqual([[0, 0, 0], 1])
  })

  test('clients of the same node are merged first', () => {
    // First the idle clients 7 and 8 go. Then client 6 merges into client 1, because both use the second of five nodes.
    expect(fewerClients(run)[0]).toMatchObject({ concurrency: 7 })
    expect(threads(fewerClients(run)[1]!)).toEqual([1, 1, 3])
  })
})

test('smaller clusters have a size that the system supports, and more than one node', () => {
  const sizes = fewerNodes(run, raft).map(({ nodes, members }) => [nodes, members.length])
  const smaller = raft.sizes.allowed.filter((size) => size > 1 && size < 5)
  expect(sizes).toEqual(smaller.map((size) => [size, size]))
})

test('simpler targets have fewer names, or a keyword that selects fewer nodes', () => {
  expect(plans(simplerTargets(run))).toEqual([{ targets: ['n2'] }, { targets: ['n1'] }])
  const all = withEpisodes(run, [{ ...kill, plan: { targets: { role: 'server', pick: 'all' } } }])
  const picks = ['one', 'minority', 'majority']
  expect(plans(simplerTargets(all))).toEqual(picks.map((pick) => ({ targets: { role: 'server', pick } })))
  expect(simplerTargets(withEpisodes(run, [{ ...kill, plan: { targets: 'primary' } }]))).toEqual([])
})

test('a fault that hits some packets is changed to hit all packets', () => {
  const loss = { at: 1, for: 1, fault: 'loss', plan: { links: { of: 'primary' }, percent: 40 } }
  const [sure] = faultsOnAllPackets(withEpisodes(run, [kill, loss]))
  expect(sure!.schedule.episodes[1]!.plan).toEqual({ links: { of: 'primary' }, percent: 100 })
  expect(faultsOnAllPackets(sure!)).toEqual([])
})

test('a numeric system option is tried with smaller values, the smallest first', () => {
  const values = smallerOptions(run, raft).map(({ options }) => options['snapshot-after'])
  const drawn = raft.options['snapshot-after']!.drawn!.map(Number).filter((value) => value < 100)
  expect(values.slice(0, drawn.length).map(Number)).toEqual(drawn.toSorted((a, b) => a - b))
})

describe('when times are reduced', () => {
  test('faults are halved down to a minimum length', () => {
    let lengths = 0
    for (let [next] = shorterFaults(run); next !== undefined; [next] = shorterFaults(next)) lengths++
    expect(lengths).toBe(5)
  })

  test('the longest gap is shortened first, and events keep their order', () => {
    const candidates = shorterGaps(run)
    expect(times(candidates[0]!)).toEqual([2, 2.5, 5.05])
    for (const candidate of candidates) {
      const { episodes } = candidate.schedule
      const [before, between, after] = times(candidate) as [number, number, number]
      expect(before <= between && between <= episodes[0]!.at!).toBe(true)
      expect(episodes[0]!.at! + episodes[0]!.for).toBeLessThanOrEqual(after)
      expect(after).toBeLessThan(8)
    }
  })

  test('the idle time before the first call is removed', () => {
    const begun = withoutInitialDelay(run)
    expect([times(begun), begun.schedule.episodes[0]!.at]).toEqual([[0.05, 0.55, 6.05], 1.05])
    expect(withoutInitialDelay(begun)).toEqual(begun)
  })

  test('a run can be slowed down, and its faults even more', () => {
    const slow = slowDownRun(run, 2, 4)
    expect(times(slow)).toEqual([4, 5, 16])
    expect(slow.schedule.episodes[0]).toMatchObject({ at: 6, for: 16 })
  })

  test('triggers become the times at which they fired, with the planned or the actual targets', () => {
    const when = { after: { ok: 9 } }
    const waiting = { when, for: 2, fault: 'kill', plan: { targets: 'primary' } }
    const evidence = { held: true, summary: '' }
    const executed: ExecutedSchedule = {
      version: 1,
      run: '',
      system: 'raft',
      seed: 1,
      timeLimitS: 9,
      executed: [
        {
          episode: 0,
          fault: 'kill',
          planned: waiting,
          at: 1.5,
          for: 2,
          done: null,
          plan: { targets: ['n3'] },
          targets: ['n3'],
          evidence,
          healEvidence: evidence,
          installMs: 0,
          healMs: 0,
        },
      ],
    }
    const variants = replaceTriggers(withEpisodes(run, [waiting]), executed)
    expect(variants.map(({ schedule }) => schedule.episodes)).toEqual([
      [{ at: 1.5, for: 2, fault: 'kill', plan: { targets: 'primary' } }],
      [{ at: 1.5, for: 2, fault: 'kill', plan: { targets: ['n3'] } }],
    ])
    expect(replaceTriggers(run, executed)).toEqual([])
  })
})
