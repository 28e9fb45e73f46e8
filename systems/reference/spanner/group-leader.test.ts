/** Tests that a leader assigns timestamps only within its lease, and shows commits only after their commit wait. */
import { describe, expect, test } from 'vitest'
import type { Json } from '../../../harness/index.ts'
import { TestWorld } from '../shared/testing/test-world.ts'
import { GroupClient } from './group-client.ts'
import type { LeaderContext } from './leader-context.ts'
import { LEASE_MS, Leases } from './leases.ts'
import { LockManager } from './lock-manager.ts'
import { Participant } from './participant.ts'
import { SnapshotReads } from './snapshot-reads.ts'
import { Tablet } from './tablet.ts'
import { Timestamps } from './timestamps.ts'
import { TrueTime } from './true-time.ts'

/** A leader whose lease has just begun. */
const leading = () => {
  const world = new TestWorld('n1')
  const time = new TrueTime(world, { maxUncertaintyMs: 500 })
  time.startTimeline(world.elapsedMs)
  const leases = new Leases(world, time, 'none', () => {})
  leases.startRound(1)
  leases.confirmRound(1)
  const has = () => false
  const leader: LeaderContext = {
    world,
    has,
    group: 'g1',
    term: 1,
    tablet: new Tablet(),
    locks: new LockManager(world, () => {}),
    stamps: new Timestamps(world, time, leases, has),
    groupClient: new GroupClient(world),
    propose: () => {},
    after: (ms, callback) => void world.after(ms, callback),
    onChange: () => {},
  }
  return { world, leases, leader }
}

const owner = { name: 't1', began: 1 }

describe('a leader’s timestamps', () => {
  test('increase, and are assigned only within the lease', () => {
    const { world, leader } = leading()
    const first = leader.stamps.assign('t1', [])!
    expect(first).toBeGreaterThanOrEqual(world.elapsedMs)
    expect(leader.stamps.assign('t2', [])).toBeGreaterThan(first)
    expect(leader.stamps.assign('t3', [], world.elapsedMs + LEASE_MS + 1)).toBeUndefined()
    world.pass(LEASE_MS)
    expect(leader.stamps.assign('t4', [])).toBeUndefined()
  })
})

describe('a read as of a timestamp', () => {
  /** Reads x, and collects the answers. */
  const reading = (stampAfterMs: number) => {
    const { world, leases, leader } = leading()
    const answers: Json[] = []
    const reads = new SnapshotReads(leader, leases)
    const requester = { key: 'n2 1', answer: (one: Json) => answers.push(one) }
    const ask = (): void => {
      const stamp = world.elapsedMs + stampAfterMs
      reads.add({ f: 'snapshot-read', stamp, wanted: { keys: ['x'] } }, requester)
    }
    return { world, leader, answers, ask }
  }

  test('shows no commit before its commit wait is over', () => {
    const { world, leader, answers, ask } = reading(80)
    const { tablet } = leader
    const writes = [['x', 7]] as const
    tablet.apply({ f: 'decide', transaction: 't1', stamp: world.elapsedMs + 50, writes })
    ask()
    world.pass(45)
    expect(answers).toEqual([])
    world.pass(15)
    expect(answers).toMatchObject([{ found: { values: [7] } }])
  })

  test('waits for a prepared transaction only if that transaction writes a key being read', () => {
    const { world, leader, answers, ask } = reading(0)
    const prepared = { owner, stamp: world.elapsedMs - 5, coordinator: 'g2', locks: [] }
    const other = { name: 't2', began: 2 }
    leader.tablet.apply({ f: 'prepare', prepared: { ...prepared, writes: [['x', 7]] } })
    leader.tablet.apply({
      f: 'prepare',
      prepared: { ...prepared, owner: other, writes: [['y', 8]] },
    })
    ask()
    world.pass(50)
    expect(answers).toEqual([])
    leader.tablet.apply({ f: 'finish', transaction: 't1', stamp: world.elapsedMs })
    world.pass(10)
    expect(answers).toMatchObject([{ found: { values: [null] } }])
  })
})

test('transactions that earlier leaders have prepared keep their locks and are not wounded', () => {
  const { leader } = leading()
  const locks = [['x', 'X']] as const
  const prepared = { owner, stamp: 1, coordinator: 'g2', writes: [], locks }
  leader.tablet.apply({ f: 'prepare', prepared })
  new Participant(leader).start()
  const granted: string[] = []
  const waiting = { granted: () => granted.push('t0'), aborted: () => {} }
  leader.locks.acquire({ name: 't0', began: 0 }, locks, waiting)
  expect(granted).toEqual([])
  leader.locks.finish('t1')
  expect(granted).toEqual(['t0'])
})

// Regression: an older and a prepared transaction waited for each other in two groups until both timed out.
test('the lock manager reports a prepared transaction that blocks an older transaction', () => {
  const reported: string[] = []
  const locks = new LockManager(new TestWorld('n1'), (name) => reported.push(name))
  const acquire = (began: number): void =>
    locks.acquire({ name: `t${began}`, began }, [['x', 'X']], {
      granted: () => {},
      aborted: () => {},
    })
  acquire(2)
  locks.notePrepared('t2')
  acquire(3)
  expect(reported).toEqual([])
  acquire(1)
  expect(reported).toEqual(['t2'])
})
