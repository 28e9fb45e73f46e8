import { describe, expect, test } from 'vitest'
import type { Body } from '../../../harness/index.ts'
import { huntFactory, listInvalidRuns, simulateSeed } from '../../../harness/testing/trials.ts'
import { TestWorld } from '../shared/testing/test-world.ts'
import { LeaderLease } from './leader-lease.ts'
import { LockService } from './lock-service.ts'
import { Server } from './server.ts'
import { StorageNode } from './storage.ts'

/** The length of each run in seconds, long enough for a few faults. */
const TIME_LIMIT_S = 5

const target = huntFactory('leases', TIME_LIMIT_S)

describe('leases', () => {
  test('the correct build keeps its promises', async () => {
    expect(await listInvalidRuns(target({}), 4)).toEqual([])
  })

  test('the correct build stays valid under pauses, which can stop a leader between its read and its write', async () => {
    const paused = { nodes: 5, workload: 'set', faults: ['pause'] }
    expect((await simulateSeed(target({}, paused), 8)).outcome).toBe('valid')
  })
})

/** Sends a message to a node, and returns the node's first reply. */
const ask = (world: TestWorld, program: LockService | StorageNode, body: Body): Body | undefined => {
  world.sent = []
  program.receive({ src: 'n1', dest: world.self, body })
  return world.sent[0]?.[1]
}

describe('the lock service', () => {
  const started = (world: TestWorld): LockService => new LockService(world, ['n1', 'n2'], 'none')
  const acquire = (world: TestWorld, keeper: LockService, owner: string): Body => {
    const asker = { client: owner, id: 1 }
    const { answer } = ask(world, keeper, {
      type: 'acquire',
      asker,
      lock: 'a',
      owner,
      ttlMs: 1000,
    })!
    return answer as Body
  }
  const release = (world: TestWorld, keeper: LockService, token: number): Body =>
    ask(world, keeper, { type: 'release', asker: { client: 'c1', id: 2 }, lock: 'a', token })!.answer as Body

  test('grants a lock again only when its lease has expired, even if the wall clock jumps', () => {
    const world = new TestWorld('k1')
    const keeper = started(world)
    expect(acquire(world, keeper, 'one')).toMatchObject({ type: 'acquire_ok', token: 1 })
    world.clockErrorMs = 3_600_000
    world.pass(999)
    expect(acquire(world, keeper, 'two')).toMatchObject({ type: 'error', code: 11 })
    world.pass(1)
    expect(acquire(world, keeper, 'two')).toMatchObject({ type: 'acquire_ok', token: 2 })
  })

  test('gives each lease its full duration again after a restart, and continues with larger tokens', () => {
    const world = new TestWorld('k1')
    acquire(world, started(world), 'one')
    world.pass(900)
    world.kill()
    const restarted = started(world)
    world.pass(999)
    expect(acquire(world, restarted, 'two').type).toBe('error')
    world.pass(1)
    expect(acquire(world, restarted, 'two')).toMatchObject({ token: 2 })
  })

  // Regression: the second answer overtook the first, and the client believed that it still held the lock.
  test('acknowledges a duplicate release, even after a restart', () => {
    const world = new TestWorld('k1')
    const keeper = started(world)
    acquire(world, keeper, 'one')
    expect(release(world, keeper, 1).type).toBe('release_ok')
    expect(release(world, keeper, 1).type).toBe('release_ok')
    world.kill()
    expect(release(world, started(world), 1).type).toBe('release_ok')
  })

  test('accepts a release only with the lease’s token', () => {
    const world = new TestWorld('k1')
    const keeper = started(world)
    acquire(world, keeper, 'one')
    expect(release(world, keeper, 1).type).toBe('release_ok')
    acquire(world, keeper, 'two')
    expect(release(world, keeper, 7)).toMatchObject({ type: 'error', code: 22 })
    expect(acquire(world, keeper, 'three').type).toBe('error')
  })

  test('elects another leader only when the lease has expired', () => {
    const world = new TestWorld('k1')
    const keeper = started(world)
    const ping = (owner: string) => ask(world, keeper, { type: 'ping', number: 1, owner })
    ping('n1/1')
    world.pass(25)
    expect(ping('n1/1')).toMatchObject({ type: 'pong', leader: { term: 1, owner: 'n1/1' } })
    world.pass(290)
    expect(ping('n1/2')).toMatchObject({ leader: { term: 1, owner: 'n1/1' } })
    world.pass(50)
    expect(ping('n1/2')).toMatchObject({ leader: { term: 2, owner: 'n1/2' } })
  })

  // Regression: the second grant became durable before the first, and the service announced a leader that had no lease.
  test('announces the latest leader even if grants become durable out of order', () => {
    const syncs: (() => void)[] = []
    const world = new TestWorld('k1', (then) => syncs.push(then))
    const keeper = started(world)
    const ping = (owner: string) => ask(world, keeper, { type: 'ping', number: 1, owner })
    syncs.shift()!()
    ping('n1/1')
    world.pass(25)
    world.pass(300)
    ping('n1/2')
    world.pass(25)
    expect(syncs.length).toBe(2)
    for (const then of syncs.toReversed()) then()
    expect(ping('n1/2')).toMatchObject({ leader: { term: 2, owner: 'n1/2' } })
  })
})

// Regression: late replies from before a restart had larger ping numbers, so the new process ignored all current
// replies.
test('a server ignores the lock service’s replies to pings from before its restart', () => {
  const world = new TestWorld('n1')
  const server = new Server(world, { lockService: 'k1', storage: 's1', leaseMs: 300 })
  const [, ping] = world.sent[0]!
  const pong = (body: Body) => server.receive({ src: 'k1', dest: 'n1', body: { ...body, type: 'pong' } })
  const leader = (owner: unknown) => ({ term: 3, owner, server: 'n1' })
  const leads = () => {
    world.sent = []
    server.receive({ src: 'c1', dest: 'n1', body: { type: 'status', msg_id: 1 } })
    return world.sent[0]![1].leads
  }
  pong({ type: 'pong', number: 900, owner: 'earlier', leader: leader('earlier') })
  expect(leads()).toBe(false)
  pong({ ...ping, leader: leader(ping.owner), isRenewed: true })
  expect(leads()).toBe(true)
})

// Regression: the service named the old leader until the next grant was durable, and that server took this for a
// renewal.
test('a server whose lease has expired does not lead again before a new grant is durable', () => {
  const syncs: (() => void)[] = []
  const [here, there] = [new TestWorld('n1'), new TestWorld('k1', (then) => syncs.push(then))]
  const keeper = new LockService(there, ['n1'], 'none', 300)
  const server = new Server(here, { lockService: 'k1', storage: 's1', leaseMs: 300 })
  const leadsAfter = (ms: number): unknown => {
    for (const world of [here, there]) world.pass(ms)
    const [, ping] = here.sent.findLast(([, { type }]) => type === 'ping')!
    const pong = ask(there, keeper, ping)
    if (pong !== undefined) server.receive({ src: 'k1', dest: 'n1', body: pong })
    server.receive({ src: 'c1', dest: 'n1', body: { type: 'status', msg_id: 1 } })
    return here.sent.at(-1)![1].leads
  }
  syncs.shift()!()
  expect([leadsAfter(0), leadsAfter(25)]).toEqual([false, false])
  syncs.shift()!()
  expect([leadsAfter(25), leadsAfter(400), leadsAfter(25)]).toEqual([true, false, false])
  syncs.shift()!()
  expect(leadsAfter(25)).toBe(true)
})

describe('the storage', () => {
  const load = (token: number, number = 1): Body => ({ type: 'load', token, number })
  const save = (token: number, number: number, state: string): Body => ({
    type: 'save',
    token,
    number,
    state,
  })

  test('refuses both reads and writes that carry an outdated fencing token', () => {
    const world = new TestWorld('k1')
    const storage = new StorageNode(world, 'none')
    expect(ask(world, storage, save(3, 1, 'a'))).toMatchObject({ type: 'saved' })
    expect(ask(world, storage, load(4))).toMatchObject({ type: 'loaded', state: 'a' })
    expect(ask(world, storage, save(3, 2, 'b'))).toMatchObject({ type: 'fenced' })
    expect(ask(world, new StorageNode(world, 'none'), load(3))).toMatchObject({ type: 'fenced' })
  })

  test('ignores a late duplicate of an earlier save', () => {
    const world = new TestWorld('k1')
    const storage = new StorageNode(world, 'none')
    for (const one of [save(3, 1, 'a'), save(3, 2, 'b'), save(3, 1, 'a')]) ask(world, storage, one)
    expect(ask(world, storage, load(3))).toMatchObject({ state: 'b' })
  })
})

test('a leader measures its lease from when it sent the last acknowledged ping', () => {
  const world = new TestWorld('k1')
  let expiries = 0
  const lease = new LeaderLease(world, 100, () => expiries++)
  const first = lease.ping()
  world.pass(50)
  const second = lease.ping()
  expect(lease.confirm(first)).toBe(true)
  world.pass(49)
  expect(lease.confirm(second)).toBe(true)
  world.pass(50)
  expect(expiries).toBe(0)
  world.pass(1)
  expect(expiries).toBe(1)
  expect(lease.confirm(second)).toBe(false)
})
