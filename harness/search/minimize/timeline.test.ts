import { expect, test } from 'vitest'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { chooseClientNode } from '../../../results/contracts/run-parameters.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { randomByTime } from '../../backends/sim/random-by-time.ts'
import { random } from '../../base/random.ts'
import { drawRun, huntFactory, simulateRun } from '../../testing/trials.ts'
import { limitGaps, reseed, withCalls, withEpisodes } from './reductions.ts'
import { permuteNodes, ranOnSchedule, toTimeline } from './timeline.ts'
import type { Violation } from './violation.ts'

const hunt = huntFactory('raft', 1)({}, { workload: 'register', nodes: 3, faults: [] })
const base: RunRecord = { ...drawRun(hunt, 1), concurrency: 4, lenientFaults: true }
const read = (at: number, thread = 0) => ({ at, thread, f: 'read', key: 0, value: null })
const hit = (fault: string, at: number, length: number, node = 'n1'): PlannedEpisode => ({
  at,
  for: length,
  fault,
  plan: { targets: [node] },
})

test('the timeline has the actual time of a late episode, and no episode without effect', async () => {
  // The node is already dead when it is paused. schism waits in vain for the pause to take effect, so the last episode
  // starts late.
  const episodes = [hit('kill', 0.1, 0.2), hit('pause', 0.2, 0.1), hit('pause', 0.31, 0.2, 'n2')]
  const run = withCalls(withEpisodes(base, episodes), [read(0), read(6)])
  const { executed } = (await simulateRun(run)).simulated
  const found = { run, executed, calls: [], result: {} } as unknown as Violation
  const timeline = toTimeline(found, 'planned').schedule.episodes
  expect(ranOnSchedule(found)).toBe(false)
  expect(timeline.map(({ fault }) => fault)).toEqual(['kill', 'pause'])
  expect(timeline[1]!.at).toBeGreaterThan(0.5)
  // In a simulated hunt, that wait is short.
  expect(timeline[1]!.at).toBeLessThan(1)
})

test('with randomness by time, removing a call keeps the latency of a later call', async () => {
  const measureLastCall = async (run: RunRecord, times: readonly number[]) => {
    const calls = times.map((at) => read(at))
    const { history } = (await simulateRun(withCalls(withEpisodes(run, []), calls))).simulated
    const events = [...history].filter(({ process }) => process === 0)
    return events[2 * times.length - 1]!.time - events[2 * times.length - 2]!.time
  }
  const keepsLatency = async (run: RunRecord) =>
    (await measureLastCall(run, [0.1, 0.3, 0.5])) === (await measureLastCall(run, [0.1, 0.5]))
  // A plain read involves only one server, and leaves nothing behind that could affect a later read.
  const zookeeper = huntFactory('zookeeper-like', 1)
  const run = drawRun(zookeeper({ reads: 'plain' }, { workload: 'register', faults: [] }), 1)
  expect(await keepsLatency(run)).toBe(false)
  expect(await keepsLatency(reseed(run, run.seed))).toBe(true)
})

test('numbers that are drawn by time are distinct and uniform, also at one moment', () => {
  let draws = 0
  const chance = randomByTime(1, { now: () => Math.floor(draws / 4) * 1e7 })
  const numbers: number[] = []
  for (; draws < 4000; draws++) numbers.push(chance.float())
  expect(new Set(numbers).size).toBe(4000)
  expect(numbers.filter((one) => one >= 0 && one < 0.25).length / 4000).toBeCloseTo(0.25, 1)
  expect(Math.max(...numbers)).toBeLessThan(1)
})

test('after nodes are permuted, a client still uses the node that the fault hits', () => {
  const run = withCalls(withEpisodes({ ...base, placement: 'pairs' }, [hit('kill', 1, 1, 'n2')]), [read(0, 3)])
  const nodes = Array.from({ length: 20 }, (_, seed) => {
    const { schedule, placement } = permuteNodes(run, random(seed))
    const node = `n${1 + chooseClientNode(schedule.calls![0]!.thread, placement, 3)}`
    expect(schedule.episodes[0]!.plan).toEqual({ targets: [node] })
    return node
  })
  expect(new Set(nodes).size).toBe(3)
})

test('limiting idle gaps shortens only the long ones', () => {
  const run = withCalls(withEpisodes(base, [hit('kill', 3, 4)]), [read(0.5), read(7.2)])
  const { episodes, calls } = limitGaps(run, 1).schedule
  expect(episodes).toEqual([hit('kill', 1.5, 1)])
  expect(calls!.map(({ at }) => at)).toEqual([0.5, 2.7])
})

test('removing an episode renumbers triggers, and hands its start to an episode that waited for it', () => {
  const after = (episode: number, fault: string): PlannedEpisode => {
    const { at: _, ...rest } = hit(fault, 0, 1)
    return { ...rest, when: { on: 'healed', episode } }
  }
  const run = withEpisodes(base, [hit('kill', 2, 1), after(0, 'pause'), after(1, 'stop')])
  const { episodes } = withEpisodes(run, run.schedule.episodes.slice(1)).schedule
  expect(episodes).toEqual([hit('pause', 2, 1), after(0, 'stop')])
})
