/** TrueTime, the time daemon and leases. */
import { describe, expect, test } from 'vitest'
import { TestWorld } from '../shared/testing/test-world.ts'
import type { Bug } from './bugs.ts'
import { LEASE_MS, Leases } from './leases.ts'
import { TimeDaemon } from './time-daemon.ts'
import { TrueTime } from './true-time.ts'

describe('TrueTime', () => {
  const founded = (): readonly [TestWorld, TrueTime] => {
    const world = new TestWorld('n1')
    const time = new TrueTime(world, { maxUncertaintyMs: 200 })
    time.startTimeline(world.elapsedMs)
    return [world, time]
  }

  test('contains the absolute time, and widens by the error of the wall clock', () => {
    const [world, time] = founded()
    for (const wrong of [0, 150, -150]) {
      world.pass(10)
      world.clockErrorMs = wrong
      const { earliest, latest } = time.now()!
      expect(earliest).toBeLessThanOrEqual(world.elapsedMs)
      expect(latest).toBeGreaterThanOrEqual(world.elapsedMs)
      expect(latest - earliest).toBeCloseTo(Math.abs(wrong), 0)
    }
  })

  test('is undefined when the uncertainty is too large', () => {
    const [world, time] = founded()
    world.clockErrorMs = 201
    expect([time.now(), time.after(0), time.before(1e9)]).toEqual([undefined, false, false])
  })

  test('intersects the masters’ intervals, and discards its bounds if they are disjoint', () => {
    const [, time] = founded()
    time.learn({ earliest: 900, latest: 1100 }, 5)
    expect(time.bounds()).toEqual({ earliest: 1000, latest: 1000 })
    time.learn({ earliest: 1100, latest: 1200 }, 5)
    expect(time.bounds()).toBeUndefined()
  })

  test('widens by the worst-case drift since the poll', () => {
    const world = new TestWorld('n1')
    const time = new TrueTime(world, { maxUncertaintyMs: 300 })
    time.learn({ earliest: 900, latest: 1100 }, 50)
    expect(time.bounds()!.earliest).toBe(900)
    expect(time.bounds()!.latest).toBeCloseTo(1150.01, 9)
    world.pass(1000)
    expect(time.bounds()!.earliest).toBeCloseTo(1899.8, 9)
    expect(time.bounds()!.latest).toBeCloseTo(2150.21, 9)
  })

  test('never exceeds the limit that is synced to disk', () => {
    const unsafe: (() => void)[] = []
    const world = new TestWorld('n1', (then) => unsafe.push(then))
    const time = new TrueTime(world, { maxUncertaintyMs: 200 })
    time.startTimeline(world.elapsedMs)
    expect(time.now()).toBeUndefined()
    for (const then of unsafe) then()
    const { limit } = time
    expect(limit).toBeGreaterThan(time.now()!.latest)
    expect(new TrueTime(world, { maxUncertaintyMs: 200 }).limit).toBe(limit)
  })
})

describe('the time daemon', () => {
  /** @param limit the time limit that an earlier run left on the server's disk */
  const server = (self: string, limit = 0) => {
    const world = new TestWorld(self)
    world.storage.put('time-limit', limit)
    const time = new TrueTime(world, { maxUncertaintyMs: 200 })
    return { world, time, daemon: new TimeDaemon(world, time) }
  }
  type Server = ReturnType<typeof server>

  /** Delivers messages until no more are sent. */
  const deliver = (servers: readonly Server[]): void => {
    for (let moved = true; moved;) {
      moved = false
      for (const { world } of servers) {
        const { sent } = world
        world.sent = []
        for (const [dest, body] of sent) {
          const to = servers.find((one) => one.world.self === dest)
          moved ||= to !== undefined
          to?.daemon.receive({ src: world.self, dest, body })
        }
      }
    }
  }
  const pass = (servers: readonly Server[], ms: number): void => {
    for (let passed = 0; passed < ms; passed += 10) {
      for (const { world } of servers) world.pass(10)
      deliver(servers)
    }
  }

  test('starts a timeline after all previously used times when no server knows the time', () => {
    const servers = [server('n1'), server('n2', 5000), server('n3')]
    pass(servers, 200)
    for (const { time } of servers) expect(time.bounds()!.earliest).toBeGreaterThanOrEqual(5000)
  })

  test('starts a new timeline when no server knows the time well enough', () => {
    const servers = [server('n1'), server('n2'), server('n3')]
    for (const { time } of servers) time.learn({ earliest: 0, latest: 150 }, 100)
    pass(servers, 200)
    for (const { time } of servers) {
      const { earliest, latest } = time.bounds()!
      expect(latest - earliest).toBeLessThan(20)
    }
  })

  test('ignores a late answer to a poll of an earlier run', () => {
    const { world } = server('n1')
    const { poll } = world.sent.find(([, { type }]) => type === 'time')![1]
    world.random = () => 0.25
    const time = new TrueTime(world, { maxUncertaintyMs: 200 })
    const daemon = new TimeDaemon(world, time)
    daemon.receive({
      src: 'n2',
      dest: 'n1',
      body: { type: 'time_ok', poll, earliest: 1, latest: 2 },
    })
    expect(time.bounds()).toBeUndefined()
  })

  test('starts no timeline while an unreachable server may still know the time', () => {
    const [first, second] = [server('n1'), server('n2')]
    pass([first, second], 500)
    expect([first.time.bounds(), second.time.bounds()]).toEqual([undefined, undefined])
  })
})

describe('a lease', () => {
  const leased = (bug: Bug | 'none') => {
    const world = new TestWorld('n1')
    const time = new TrueTime(world, { maxUncertaintyMs: 200 })
    time.startTimeline(world.elapsedMs)
    return { world, leases: new Leases(world, time, bug, () => {}) }
  }

  test('ends for the leader before its voters may vote again', () => {
    const { world, leases } = leased('none')
    world.pass(1000)
    leases.startRound(1)
    leases.lend(1)
    leases.confirmRound(1)
    world.clockErrorMs = 100
    world.pass(LEASE_MS - 90)
    expect([leases.covers(0), leases.isFree(undefined)]).toEqual([false, false])
    world.pass(100)
    expect([leases.covers(0), leases.isFree(undefined)]).toEqual([false, true])
  })

  test('counts from the earliest time for the leader, and from the latest for a voter', () => {
    const { world, leases } = leased('none')
    world.pass(1000)
    world.clockErrorMs = 100
    leases.startRound(1)
    leases.lend(1)
    leases.confirmRound(1)
    world.clockErrorMs = 0
    world.pass(LEASE_MS - 10)
    expect([leases.covers(0), leases.isFree(undefined)]).toEqual([true, false])
    world.pass(60)
    expect([leases.covers(0), leases.isFree(undefined)]).toEqual([false, false])
    world.pass(60)
    expect([leases.covers(0), leases.isFree(undefined)]).toEqual([false, true])
  })

  test('blocks voting right after a restart, and frees the vote when it expires or its leader abdicates', () => {
    const { world, leases } = leased('none')
    expect(leases.isFree(undefined)).toBe(false)
    leases.lend(7)
    expect([leases.isFree(6), leases.isFree(7)]).toEqual([false, true])
    world.pass(LEASE_MS + 10)
    expect(leases.isFree(undefined)).toBe(true)
  })
})
