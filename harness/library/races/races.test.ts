import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type CallOf, defineModel, type Model } from '../check/index.ts'
import { assertNoRaces, findRaces, type Scheduler } from './index.ts'

const counter = defineModel({ init: 0, step: (n) => ({ state: n + 1, result: n + 1 }) })

const makeWallet = (scheduler: Scheduler, isSafe: boolean) => {
  const store = scheduler.wrap(new Map<string, number>())
  let tail: Promise<unknown> = Promise.resolve()
  const balance = async () => (await store.get('w')) ?? 0
  const add = (amount: number) => {
    const work = async () => {
      const sum = (await balance()) + amount
      if (sum < 0) throw new RangeError('too much')
      await store.set('w', sum)
      return sum
    }
    if (!isSafe) return work()
    const next = tail.then(work)
    tail = next.catch(() => {})
    return next
  }
  return { balance, deposit: add, withdraw: (amount: number) => add(-amount) }
}

const walletModel: Model<number, CallOf<ReturnType<typeof makeWallet>>> = {
  init: 0,
  step: (state, call) => {
    if (call.f === 'balance') return { state, result: state }
    const sum = state + (call.f === 'deposit' ? call.value : -call.value)
    return sum < 0 ? { state, result: new RangeError('too much') } : { state: sum, result: sum }
  },
}

const searchWallet = (isSafe: boolean, seed: number) => {
  const amount = fc.integer({ min: 1, max: 50 })
  return findRaces({
    create: (scheduler) => makeWallet(scheduler, isSafe),
    calls: { withdraw: [amount], balance: [], deposit: [amount] },
    model: walletModel,
    seed,
  })
}

test('a lost update shrinks to two deposits of 1, and the same seed gives the same result', async () => {
  const found = await searchWallet(false, 1)
  const { outcome, program, message } = found
  expect(outcome).toBe('violation')
  expect(program.map(({ f, args }) => [f, ...args])).toEqual([
    ['deposit', 1],
    ['deposit', 1],
  ])
  expect(message).toContain('in the state 1, the model expects 2 from deposit(1)')
  expect(message).toContain('get("w") runs')
  expect(await searchWallet(false, 1)).toEqual(found)
})

test('with a lock, the wallet has no race', async () => {
  expect(await searchWallet(true, 1)).toMatchObject({ outcome: 'valid', runs: 1000 })
})

test('a race between microtasks is found without the scheduler', async () => {
  const create = () => {
    let count = 0
    return {
      next: async () => {
        count = (await Promise.resolve(count)) + 1
        return count
      },
    }
  }
  const { program } = await findRaces({ create, calls: { next: [] }, model: counter, seed: 1 })
  expect(program).toHaveLength(2)
})

const makeLock = (wakesWaiters: boolean) => () => {
  let isHeld = false
  const waiters: (() => void)[] = []
  return {
    acquire: async () => {
      if (isHeld) await new Promise<void>((resolve) => waiters.push(resolve))
      isHeld = true
    },
    release: () => {
      const next = wakesWaiters ? waiters.shift() : undefined
      if (next === undefined) isHeld = false
      else next()
    },
  }
}

test('a call that never returns is a violation unless the model blocks it too', async () => {
  const options = {
    calls: { acquire: [], release: [] },
    model: defineModel({
      init: false,
      step: (isHeld, { f }) => (f === 'acquire' ? !isHeld && { state: true } : { state: false }),
    }),
    programs: 30,
    schedules: 2,
    patienceMs: 20,
    seed: 1,
  } as const
  await assertNoRaces({ ...options, create: makeLock(true) })
  const { anomalies, program } = await findRaces({ ...options, create: makeLock(false) })
  expect(anomalies[0]).toMatchObject({ type: 'deadlock' })
  expect(program.map(({ f }) => f).toSorted()).toEqual(['acquire', 'acquire', 'release'])
})

test('a lock that admits a second holder after a real timer is a violation', async () => {
  const create = () => {
    let free = 1
    return {
      acquire: async () => void (free-- > 0 || (await new Promise<void>((done) => setTimeout(done, 100)))),
    }
  }
  const model = defineModel({ init: 1, step: (free) => free > 0 && { state: free - 1 } })
  const { outcome } = await findRaces({
    create,
    calls: { acquire: [] },
    model,
    programs: 10,
    schedules: 1,
    patienceMs: 300,
    seed: 1,
  })
  expect(outcome).toBe('violation')
})

test('a wrapped store copies the objects that it exchanges, and still answers during dispose', async () => {
  const { program } = await findRaces({
    create: (scheduler) => {
      const store = scheduler.wrap(new Map([['row', { count: 0 }]]))
      const next = async () => {
        const row = (await store.get('row'))!
        const count = ++row.count
        await store.set('row', row)
        return count
      }
      return { next, close: () => store.clear() }
    },
    dispose: (object) => object.close(),
    calls: { next: [] },
    model: counter,
    programs: 10,
    seed: 1,
  })
  expect(program).toHaveLength(2)
})

const searchCounter = (next: (scheduler: Scheduler) => unknown, more = {}) =>
  findRaces({
    create: (scheduler) => ({ next: () => next(scheduler) }),
    calls: { next: [] },
    model: counter,
    schedules: 1,
    patienceMs: 20,
    ...more,
  })

test('an object that crashes, answers garbage or hangs is caught by a program of one call', async () => {
  for (const next of [() => JSON.parse('{'), () => 'garbage', () => new Promise(() => {})]) {
    const { outcome, program } = await searchCounter(next)
    expect([outcome, program.length]).toEqual(['violation', 1])
  }
})

test('an object that loops forever gives an unknown outcome', async () => {
  const spin = async (scheduler: Scheduler) => {
    for (;;) await scheduler.pause()
  }
  const { outcome, message } = await searchCounter(spin)
  expect([outcome, message]).toEqual(['unknown', expect.stringContaining('after 10000 pauses')])
})

test('the search waits for real timers, and disposes of every object that it creates', async () => {
  let open = 0
  await assertNoRaces({
    create: () => {
      let count = 0
      open++
      return { next: () => new Promise((resolve) => setTimeout(() => resolve(++count), 1)) }
    },
    dispose: () => open--,
    calls: { next: [] },
    model: counter,
    programs: 10,
    schedules: 1,
    seed: 1,
  })
  expect(open).toBe(0)
})

test.each([
  [{ calls: { next: fc.nat() } }, 'calls.next: expected a list with an arbitrary for each argument'],
  [{ calls: { nxet: [] } }, 'calls.nxet: the object from create has no such method'],
  [{ programs: 0 }, 'programs: expected a whole number of at least 1, found 0'],
  [{ model: { init: 0, step: () => 1 } }, 'it returned 1, expected { state, result } or false'],
  [{ create: () => new Promise(() => {}) }, 'create: it did not return within 20 ms'],
])('an invalid option throws instead of being reported as a race (case %#)', async (more, message) => {
  await expect(searchCounter(() => 1, more)).rejects.toThrow(message)
})

describe('a value in a wrapped store', () => {
  /** Searches a counter that reads a value from a store, changes it and writes it back. */
  const search = <T>(make: (scheduler: Scheduler) => T | Promise<T>, grow: (value: Awaited<T>) => unknown) =>
    findRaces({
      create: async (scheduler) => {
        const store = scheduler.wrap(new Map([['key', await make(scheduler)]]))
        const next = async () => {
          const value = (await store.get('key')) as Awaited<T>
          const count = await grow(value)
          await store.set('key', value)
          return count
        }
        return { next }
      },
      calls: { next: [] },
      model: { init: 0, step: (count: number) => ({ state: count + 1, result: count + 1 }) },
      maxCalls: 2,
      programs: 10,
      schedules: 3,
      patienceMs: 60_000,
      seed: 1,
    })
  class Open {
    count = 0
  }
  class Closed {
    #count = 0
    grow = () => ++this.#count
  }

  test('is copied, so that a lost update shows with any kind of value', async () => {
    const results = [
      await search(
        () => new Open(),
        (open) => ++open.count,
      ),
      await search(
        () => new Set(),
        (set) => set.add(set.size).size,
      ),
      await search(
        () => Buffer.alloc(1),
        (bytes) => bytes.writeUInt8(bytes[0]! + 1) && bytes[0],
      ),
    ]
    expect(results.map(({ outcome }) => outcome)).toEqual(Array(3).fill('violation'))
  })

  test('is refused if it cannot be copied, unless it is wrapped too', async () => {
    await expect(
      search(
        () => [new Closed()],
        ([closed]) => closed!.grow(),
      ),
    ).rejects.toThrow(/^wrap: the result of get has a Closed, whose content is hidden/)
    const shared = await search(
      ({ wrap }) => wrap(new Closed()),
      (closed) => closed.grow(),
    )
    expect(shared.outcome).toBe('valid')
  })

  test('is shared if it is a transaction on the fields of the store', async () => {
    class Transaction {
      constructor(private readonly row: Open) {}
      commit(): number {
        return ++this.row.count
      }
    }
    const result = await findRaces({
      create: (scheduler) => {
        const row = new Open()
        const store = scheduler.wrap({ row, begin: () => new Transaction(row) })
        return { next: async () => (await store.begin()).commit() }
      },
      calls: { next: [] },
      model: counter,
      programs: 10,
      seed: 1,
    })
    expect(result.outcome).toBe('valid')
  })

  test('may take real time to create, also while the race is minimized', async () => {
    const slow = () => new Promise<Open>((resolve) => setTimeout(resolve, 25, new Open()))
    expect((await search(slow, (open) => ++open.count)).outcome).toBe('violation')
  })
})
