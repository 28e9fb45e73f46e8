/** A fault counts only if the system has met it, for its whole length. */
import { expect, test } from 'vitest'
import { readEpisodes } from '../../../checkers/shared/fault-events.ts'
import type { PlannedEpisode, Schedule } from '../../../results/contracts/schedule.ts'
import { readRunEvents } from '../../../results/report/run-events.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { measureActivity } from '../../judge/activity.ts'
import { planRun } from '../plan.ts'
import { runInMemory } from '../simulate.ts'

const catalog = await loadCatalog()

const simulate = async (schedule: Schedule, timeLimitS = 4) => {
  const request = { system: 'raft', backend: 'sim', nodes: 5, workload: 'register', rate: 30, seed: 1 } as const
  const run = planRun({ ...request, options: {}, timeLimitS, schedule }, catalog)
  const { verdict, history } = await runInMemory(run, catalog)
  const { effectiveEpisodes } = measureActivity({ run, verdict }, history, [])
  return { verdict, history, effectiveEpisodes, reasons: verdict.reasons.map(({ code }) => code) }
}

const killLeader = { at: 1, for: 2.5, fault: 'kill', plan: { targets: 'leader' } }
const cutNextLeader = { at: 1.02, for: 0.12, fault: 'partition', plan: { shape: 'isolate', targets: 'leader' } }

test('a fault that waits for a leader has its whole length afterwards, and reports show that time', async () => {
  const { history, effectiveEpisodes } = await simulate({ episodes: [killLeader, cutNextLeader] })
  const [kill, cut] = readRunEvents(history).faults
  expect(cut!.actedNs - kill!.actedNs).toBeGreaterThan(0.14e9)
  expect((cut!.toNs - cut!.actedNs) / 1e9).toBeCloseTo(0.12, 1)
  expect(effectiveEpisodes).toEqual([0, 1])
})

test('the main phase goes on for a fault that has waited for a leader', async () => {
  const { history } = await simulate({ episodes: [{ ...killLeader, for: 0.15 }, cutNextLeader] }, 1.15)
  const { requestedAt, healedAt } = readEpisodes(history)[1]!
  expect((healedAt! - requestedAt) / 1e9).toBeCloseTo(0.12, 1)
})

test.each<[string, Partial<Schedule>]>([
  ['a quiet window', { quiet: [{ at: 1.15, for: 2 }] }],
  ['the recorded times of an earlier run', { lengthsFrom: 'request' }],
])('a fault does not count if a wait for a leader and %s leave it no time', async (_, fields) => {
  const episodes = [{ ...killLeader, for: 0.15 }, cutNextLeader]
  expect(await simulate({ ...fields, episodes })).toMatchObject({
    effectiveEpisodes: [0],
    reasons: ['fault-without-effect'],
  })
})

/** Followers do not talk to each other while they have a leader. */
const planOn = (fault: string, node: string, peer: string): PlannedEpisode['plan'] =>
  ({
    partition: { shape: 'link', from: node, to: peer },
    slow: { links: [{ from: node, to: peer }] },
    loss: { links: [{ from: node, to: peer }], percent: 50 },
  })[fault]!

const leader = readRunEvents((await simulate({ episodes: [] }, 1)).history).leaders.at(-1)!.leaders[0]!
const [one = '', other = ''] = ['n1', 'n2', 'n3'].filter((name) => name !== leader)

test.each(['partition', 'slow', 'loss'])('%s counts only on a link that the system uses', async (fault) => {
  const idle = { at: 1, for: 0.1, fault, plan: planOn(fault, one, other) }
  expect(await simulate({ episodes: [idle] }, 2)).toMatchObject({ effectiveEpisodes: [], reasons: ['fault-unnoticed'] })
  const used = { at: 1.2, for: 0.5, fault, plan: planOn(fault, leader, one) }
  const { verdict, effectiveEpisodes } = await simulate({ episodes: [idle, used] }, 2)
  expect(effectiveEpisodes).toEqual([1])
  expect(verdict).toMatchObject({ valid: true, excuses: [{ name: 'idle-fault', count: 1 }] })
})

test.each(['disk-full', 'disk-stall', 'disk-slow'])('%s counts only if a call of the node meets it', async (fault) => {
  const plan = (node: string) => ({ targets: [node], ...(fault === 'disk-slow' && { bytesPerSecond: 65_536 }) })
  const episodes = [
    { at: 1, for: 0.4, fault: 'partition', plan: { shape: 'isolate', targets: [one] } },
    { at: 1.05, for: 0.02, fault, plan: plan(one) },
    { at: 1.1, for: 0.8, fault, plan: plan(leader) },
  ]
  expect((await simulate({ episodes }, 2)).effectiveEpisodes).toEqual([0, 2])
})
