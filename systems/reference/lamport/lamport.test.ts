import { describe, expect, test } from 'vitest'
import { ignoredAssertions } from '../../../harness/backends/shared/node/assertions.ts'
import { SimDisk } from '../../../harness/backends/shared/simulated/disk.ts'
import type { Body, World } from '../../../harness/index.ts'
import { drawRun, huntFactory, listInvalidRuns, simulateRun, simulateSeed } from '../../../harness/testing/trials.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { LockOrStoreRequest } from '../shared/locks.ts'
import type { Bug } from './bugs.ts'
import { FifoChannels } from './channels.ts'
import { isBefore, LamportClock } from './clock.ts'
import { RequestQueue, type TimestampedRequest } from './requests.ts'

/** The length of each run in seconds, long enough for a few faults. */
const TIME_LIMIT_S = 5

const target = huntFactory('lamport', TIME_LIMIT_S)

describe('the correct build', () => {
  test('keeps its promises', async () => {
    expect(await listInvalidRuns(target({}), 4)).toEqual([])
  })

  test('loses no writes when snapshots compact the log', async () => {
    const faults = ['kill', 'lose-unsynced', 'restart', 'crash-loop']
    for (let seed = 1; seed <= 10; seed++) {
      const { outcome } = await simulateSeed(target({ 'snapshot-after': '20' }, { faults, workload: 'set' }), seed)
      expect(outcome, `seed ${seed}`).toBe('valid')
    }
  })

  test.for(['kill', 'lose-unsynced'])('recovers after %s of all nodes at once', async (fault) => {
    const episodes: PlannedEpisode[] = [{ at: 2, for: 1, fault, plan: { targets: 'all' } }]
    for (let seed = 1; seed <= 4; seed++) {
      const run = drawRun(target({}, { workload: 'set', nodes: 3 }), seed)
      const busy = { ...run, rate: 300, schedule: { episodes } }
      expect((await simulateRun(busy)).outcome, `seed ${seed}`).toBe('valid')
    }
  })
})

describe('a Lamport clock', () => {
  const clock = (disk: SimDisk, bug: Bug | 'none' = 'none') =>
    new LamportClock(
      disk.storage((then) => then()),
      bug,
    )

  test('ticks past every time that it has seen, even after a restart (except with LC5)', () => {
    const disk = new SimDisk()
    const first = clock(disk)
    expect([first.tick(), first.tick()]).toEqual([1, 2])
    first.witness(9)
    first.witness(4)
    expect(first.tick()).toBe(10)
    expect(clock(disk).tick()).toBe(11)
    const forgetful = new SimDisk()
    clock(forgetful, 'LC5').witness(9)
    expect(clock(forgetful, 'LC5').tick()).toBe(1)
  })

  test('orders timestamps by time, and breaks ties by node', () => {
    expect(isBefore({ time: 1, node: 'n2' }, { time: 2, node: 'n1' })).toBe(true)
    expect(isBefore({ time: 2, node: 'n1' }, { time: 2, node: 'n2' })).toBe(true)
    expect(isBefore({ time: 2, node: 'n2' }, { time: 2, node: 'n1' })).toBe(false)
  })
})

describe('a channel', () => {
  const request: LockOrStoreRequest = { client: 'c', number: 1, command: { f: 'read', key: 'x' } }
  const stamped = (time: number, node: string): TimestampedRequest => ({ time, node, request })

  /** Node n1 of two; the test fires its timers. */
  const node = (bug: Bug | 'none' = 'none') => {
    const sent: Body[] = []
    const timers: (() => void)[] = []
    const nodes = ['n1', 'n2']
    const storage = new SimDisk().storage((then) => then())
    const world: World = {
      self: 'n1',
      nodes,
      storage,
      send: (_, body) => sent.push(body),
      after: (_, callback) => {
        timers.push(callback)
        return () => {}
      },
      now: () => 0,
      steady: () => 0,
      assert: ignoredAssertions,
      random: () => 0,
      log: () => {},
    }
    const requests = new RequestQueue(storage, nodes, null)
    const channels = new FifoChannels(world, requests, bug, 64)
    const passTime = (): void => {
      for (const timer of timers.splice(0)) timer()
    }
    const take = (body: object) => channels.receive({ src: 'n2', dest: 'n1', body: { type: 'requests', ...body } })
    return { requests, channels, sent, passTime, take }
  }

  test('accepts each request exactly once and in the sender’s order', () => {
    const { requests, take } = node()
    const body = { acknowledged: { n1: 0, n2: 2 }, made: 2 }
    const [first, second] = [stamped(1, 'n2'), stamped(2, 'n2')]
    expect(take({ ...body, after: 1, requests: [second] })).toEqual([])
    for (const fresh of take({ ...body, after: 0, requests: [first] })) requests.append(fresh)
    expect(take({ ...body, after: 0, requests: [first, second] })).toEqual([second])
  })

  test('counts an acknowledgement only when all earlier requests have arrived', () => {
    for (const bug of ['none', 'LC4'] as const) {
      const { requests, channels, take } = node(bug)
      requests.append(stamped(5, 'n1'))
      channels.acknowledge(requests.counts())
      take({ after: 1, requests: [], acknowledged: { n1: 1, n2: 1 }, made: 1 })
      expect(channels.isAcknowledged('n1', 1), bug).toBe(bug === 'LC4')
    }
  })

  test('resumes after the peer’s last acknowledged request, even while the peer’s own requests are missing', () => {
    const { requests, channels, sent, passTime, take } = node()
    for (let time = 1; time <= 100; time++) requests.append(stamped(time, 'n1'))
    channels.acknowledge(requests.counts())
    take({ after: 9, requests: [], acknowledged: { n1: 99, n2: 9 }, made: 9 })
    sent.length = 0
    passTime()
    const rest = { after: 99, requests: [stamped(100, 'n1')] }
    expect(sent).toContainEqual(expect.objectContaining(rest))
  })

  test('retransmits unacknowledged requests', () => {
    const { requests, channels, sent, passTime } = node()
    requests.append(stamped(1, 'n1'))
    channels.acknowledge(requests.counts())
    sent.length = 0
    passTime()
    passTime()
    const times = sent.filter((body) => (body.requests as unknown[]).length === 1).length
    expect(times).toBeGreaterThan(1)
  })
})

test('after a restart, a node sends none of its requests before they are synced', () => {
  const requests = new RequestQueue(
    new SimDisk().storage((then) => then()),
    ['n1'],
    null,
  )
  const request = { client: 'c1', number: 1, command: { f: 'read', key: 'x' } } as const
  for (const time of [1, 2, 3]) requests.append({ time, node: 'n1', request })
  requests.noteExecuted('n1')
  requests.compact(null)
  expect(requests.from('n1', 1, 0, 64)).toEqual([])
  expect(requests.from('n1', 1, 3, 64)).toHaveLength(2)
})
