/** Faults that are aimed at events: in the injector, and by their effect on a simulated system. */
import { expect, test } from 'vitest'
import { type PlannedEpisode, toReplaySchedule } from '../../../results/contracts/schedule.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { seconds, sleep } from '../../base/clock.ts'
import { drawRun } from '../../search/hunt/draw.ts'
import { episode, type RunScheduleOptions, runSchedule } from '../../testing/schedules.ts'
import { planRun } from '../plan.ts'
import { runInMemory } from '../simulate.ts'

const catalog = await loadCatalog()

/** Reports one message each second, from 0.5 s on. Only the fourth and the fifth are rare. */
const messages: RunScheduleOptions['beside'] = async ({ clock, triggers }) => {
  await sleep(clock, seconds(0.5))
  for (const [nth, node] of ['n1', 'n1', 'n1', 'n2', 'n3', 'n1'].entries()) {
    const isRare = node !== 'n1'
    const peer = nth === 5 ? 'c1' : 'n1'
    triggers.handleMessage({ on: 'send', node, peer, type: `t${nth}`, isRare, unsynced: 0 })
    await sleep(clock, seconds(1))
  }
}

test('an aimed fault begins at the first matching event after its time, and ends with its span', async () => {
  const aim = { on: 'send' } as const
  const { testRun } = await runSchedule([episode('kill', { at: 1, for: 3, aim })], {
    beside: messages,
  })
  expect(testRun).toEqual(['1.5 inject kill#0', '1.5 injected kill#0', '4 heal kill#0', '4 healed kill#0'])
})

test('an aimed fault counts only the selected messages, and `lasts` ends it early', async () => {
  const aim = { on: 'send', rare: true, nth: 2 } as const
  const planned = episode('kill', { at: 0, for: 9, aim, lasts: 1, plan: { targets: '$node' } })
  const { executed } = await runSchedule([planned], { beside: messages })
  expect(executed).toMatchObject([{ at: 4.5, for: 1, targets: ['n3'], event: { type: 't4' } }])
})

test('an aimed fault is skipped if its event does not happen within its span, or has no peer', async () => {
  const { warnings } = await runSchedule(
    [
      episode('kill', { at: 0, for: 3, aim: { on: 'send', rare: true } }),
      episode('cut', { at: 5, aim: { on: 'send' }, plan: { targets: '$peer' } }),
    ],
    { beside: messages },
  )
  expect(warnings).toEqual([
    'fault kill #1 was not injected: the sending of a rare message did not happen in time',
    'fault cut #2 was not injected: the other end of the message, c1, is no running node',
  ])
})

test('a message type that never occurs is reported with the types that did', async () => {
  const typo = { on: 'send', type: 'tO' } as const
  const { warnings } = await runSchedule(
    [episode('kill', { at: 0, for: 1, aim: typo }), episode('cut', { at: 1, for: 1, until: typo })],
    { beside: messages },
  )
  expect(warnings).toEqual([
    expect.stringMatching(/kill #1 was not injected.*no message had the type tO \(types so far: t0\)/),
    'fault cut #2 did not end early: no message had the type tO (types so far: t0, t1)',
  ])
})

const plan = (episodes: PlannedEpisode[]) =>
  planRun(
    {
      system: 'raft',
      backend: 'sim',
      nodes: 3,
      seed: 1,
      timeLimitS: 6,
      rate: 20,
      options: {},
      schedule: { episodes },
    },
    catalog,
  )

test('a power failure hits a voter between writing its vote and syncing it', async () => {
  const aim = { on: 'receive', rare: true, unsynced: true } as const
  const run = plan([
    { at: 1, for: 2, fault: 'partition', plan: { shape: 'isolate', targets: 'primary' } },
    { at: 1, for: 2, aim, lasts: 0.1, fault: 'lose-unsynced', plan: { targets: '$node' } },
    { at: 1, for: 2, aim, lasts: 0.5, fault: 'pause', plan: { targets: '$peer' } },
  ])
  const { executed, verdict } = await runInMemory(run, catalog)
  const [, voter, candidate] = executed.executed.flatMap((one) => ('skipped' in one ? [] : [one]))
  expect(voter!.evidence.summary).toMatch(/^aimed at: n\d received \S*vote\S* from n\d \(\d+ unsynced write/i)
  expect([voter!.targets, candidate!.targets]).toEqual([[voter!.event!.node], [voter!.event!.peer]])
  expect(verdict.outcome).toBe('valid')
  expect(toReplaySchedule(executed).episodes[1]).toEqual(run.schedule.episodes[1])
})

test('a held partition delivers the message that was under way, and has evidence', async () => {
  const held = { shape: 'isolate', targets: '$node', hold: true }
  const run = plan([{ at: 1, for: 1, aim: { on: 'send' }, fault: 'partition', plan: held }])
  const { executed } = await runInMemory(run, catalog)
  expect(executed.executed).toMatchObject([{ evidence: { held: true } }])
})

test('a run whose only aimed fault never fires is unknown', async () => {
  const aim = { on: 'send', type: 'no-such-type' } as const
  const run = plan([{ at: 1, for: 1, aim, fault: 'kill', plan: { targets: '$node' } }])
  expect((await runInMemory(run, catalog)).verdict.outcome).toBe('unknown')
})

test.each([
  [{ plan: { targets: '$node' } }, /found \$node: expected an "aim" on send or receive or log/],
  [{ aim: { on: 'leader-change' }, plan: { targets: '$peer' } }, /found \$peer: expected an "aim"/],
  [{ aim: { on: 'send', node: 'n9' } }, /episodes\.0\.aim: .*n9/],
] as const)('the episode %j is refused', (changes, message) => {
  expect(() => plan([episode('kill', { at: 1, ...changes })])).toThrow(message)
})

test('simulated hunts aim faults, but only those that the user has named', () => {
  const hunt = { system: 'raft', backend: 'sim', options: {}, timeLimitS: 10 } as const
  const listAimed = (faults?: string[]) =>
    Array.from({ length: 60 }, (_, seed) => drawRun({ ...hunt, ...(faults && { faults }) }, seed, catalog))
      .flatMap(({ schedule }) => schedule.episodes)
      .flatMap(({ aim, fault }) => (aim === undefined ? [] : [fault]))
  expect(listAimed()).toEqual(expect.arrayContaining(['lose-unsynced', 'partition', 'pause']))
  expect(new Set(listAimed(['partition', 'slow']))).toEqual(new Set(['partition']))
})
