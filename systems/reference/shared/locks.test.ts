import { describe, expect, test } from 'vitest'
import { ignoredAssertions } from '../../../harness/backends/shared/node/assertions.ts'
import { SimDisk } from '../../../harness/backends/shared/simulated/disk.ts'
import type { World } from '../../../harness/index.ts'
import { LockLeases, type LockOrStoreRequest, Locks, StoreWithLocks } from './locks.ts'

const key = 'l'

/** A fresh state machine, and helpers that send it requests for a single lock. */
const setUp = () => {
  const locks = new Locks()
  let index = 0
  const nextContext = (randomChoice = 0) => ({ index: ++index, choice: randomChoice })
  const acquire = (client: string, attempt = 1) =>
    locks.apply(client, { f: 'acquire', key, attempt, ttlMs: 10 }, nextContext()).value
  const release = (client: string, attempt = 1, randomChoice = 0) =>
    locks.apply(client, { f: 'release', key, attempt }, nextContext(randomChoice))
  const expire = (client: string, toldAt: number) =>
    locks.apply(client, { f: 'expire', key, attempt: 1, toldAt }, nextContext())
  const holder = () => locks.holders()[0]?.client
  return { locks, acquire, release, expire, holder }
}

describe('a replicated lock', () => {
  test('is held by one client at a time, in the order of requests, with increasing tokens', () => {
    const { acquire, release } = setUp()
    expect([acquire('a'), acquire('b'), acquire('c'), acquire('a')]).toEqual([1, null, null, 1])
    release('a')
    expect([acquire('c'), acquire('b')]).toEqual([null, 5])
    release('b')
    expect(acquire('c')).toBe(8)
  })

  test('goes to the waiting client that the random choice selects', () => {
    const { acquire, release, holder } = setUp()
    for (const client of ['a', 'b', 'c', 'd']) acquire(client)
    release('a', 1, 0.99)
    expect(holder()).toBe('d')
    release('d', 1, 0)
    expect(holder()).toBe('b')
  })

  test('is not granted to a late duplicate of an acquire that the client has released or abandoned', () => {
    const { acquire, release, holder } = setUp()
    acquire('a')
    acquire('b')
    release('b')
    expect(acquire('b')).toBeNull()
    release('a')
    expect(holder()).toBeUndefined()
    expect(acquire('a')).toBeNull()
    expect(acquire('a', 2)).toBe(7)
  })

  test('stays with a client’s newer attempt when a late release of its older attempt arrives', () => {
    const { acquire, release, holder } = setUp()
    acquire('a', 1)
    expect(acquire('a', 2)).toBe(2)
    release('a', 1)
    expect(holder()).toBe('a')
  })

  test('is revoked from a client that never polled for its grant, but not by an expiry older than the holder’s last poll', () => {
    const { locks, acquire, release, expire, holder } = setUp()
    for (const client of ['a', 'b', 'c', 'd', 'e']) acquire(client)
    release('a')
    for (const client of ['c', 'd']) acquire(client)
    expire('b', 0)
    expect(holder()).toBe('c')
    acquire('c')
    expire('c', 0)
    expect(holder()).toBe('c')
    const { toldAt } = locks.holders()[0]!
    acquire('c')
    expire('c', toldAt)
    expect(holder()).toBe('c')
    expire('c', locks.holders()[0]!.toldAt)
    expect(holder()).toBe('d')
    // Client e was dropped from the queue, because it did not poll while b had the grant.
    release('d')
    expect(holder()).toBeUndefined()
  })

  test('keeps its holder and its queue through a snapshot', () => {
    const { locks, acquire } = setUp()
    acquire('a')
    acquire('b')
    const other = new Locks()
    other.restore(locks.snapshot())
    expect(other.snapshot()).toEqual(locks.snapshot())
    expect(other.apply('b', { f: 'acquire', key, attempt: 1, ttlMs: 10 }, { index: 3, choice: 0 }).value).toBeNull()
  })
})

describe('the lease of a replicated lock', () => {
  /** A node that enforces the leases of a lock; the test fires its timers. */
  const watch = () => {
    const machine = new StoreWithLocks()
    const timers: { readonly ms: number; readonly callback: () => void }[] = []
    const world: World = {
      self: 'n1',
      nodes: ['n1'],
      storage: new SimDisk().storage((then) => then()),
      send: () => {},
      after: (ms, callback) => {
        timers.push({ ms, callback })
        return () => {}
      },
      now: () => 0,
      steady: () => 0,
      assert: ignoredAssertions,
      random: () => 0,
      log: () => {},
    }
    const execute = (request: LockOrStoreRequest): void => {
      machine.apply(request)
      leases.startLeases()
    }
    const leases = new LockLeases(world, machine, execute)
    const acquire = (client: string): void =>
      execute({ client, number: 1, command: { f: 'acquire', key, attempt: 1, ttlMs: 2000 } })
    return { machine, timers, acquire, holder: () => machine.holders()[0]?.client }
  }

  test('expires after its TTL, and the next holder loses the lock unless it polls soon', () => {
    const { timers, acquire, holder } = watch()
    for (const client of ['a', 'b', 'c']) acquire(client)
    expect(timers.map(({ ms }) => ms)).toEqual([2000])
    timers[0]!.callback()
    expect(holder()).toBe('b')
    expect(timers[1]!.ms).toBeLessThan(2000)
    acquire('c')
    timers[1]!.callback()
    expect(holder()).toBe('c')
  })

  test('is renewed when the holder repeats its acquire', () => {
    const { timers, acquire, holder } = watch()
    for (const client of ['a', 'a']) acquire(client)
    timers[0]!.callback()
    expect(holder()).toBe('a')
    timers[1]!.callback()
    expect(holder()).toBeUndefined()
  })

  test('does not end early for a holder that has polled for its grant', () => {
    const { timers, acquire, holder } = watch()
    for (const client of ['a', 'b']) acquire(client)
    timers[0]!.callback()
    acquire('b')
    timers[1]!.callback()
    expect(holder()).toBe('b')
    expect(timers[2]!.ms).toBe(2000)
  })
})
