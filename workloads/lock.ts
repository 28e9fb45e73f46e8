/**
 * Locks with a lease: each thread acquires a lock, works for a while and releases it, and retries shortly if the lock
 * is taken. Some holders stall beyond the end of their lease (`stall-ms`), as in a long garbage collection or a
 * suspended virtual machine, and continue without noticing (Kleppmann, "How to do distributed locking", 2016).
 * `lease=ignored` models such applications; `lease=obeyed` models applications that check the lease before every step.
 *
 * At the end, the holder of each lock dies without a release, and another client must get the lock.
 */

import { createLockSafetyChecker } from '../checkers/data-types/lock-safety/index.ts'
import { findExpiryLimitMs } from '../checkers/data-types/lock-safety/takeovers.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import {
  type Checker,
  type Client,
  type Context,
  defineWorkload,
  type Generator,
  type Key,
  type LockCall,
} from '../harness/index.ts'
import { done, eachThread, milliseconds, NotSent, once, phases, sequence } from '../harness/run/generators/index.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

/**
 * The fraction of a lease that a careful client relies on. Clocks drift, and the client must stop before the system
 * grants the lock to another client.
 */
const SAFE_LEASE_FRACTION = 0.95

/** How long a thread waits after a failed acquire or a release. */
const RETRY_MS = 20

export default defineWorkload({
  summary: 'locks with a lease: does one client at a time hold the lock?',
  client: 'lock',
  safe: [],
  promises: promiseLevelsByWorkload.lock,
  options: {
    locks: {
      type: 'integer',
      summary: 'number of locks',
      min: 1,
      max: 10_000,
      default: 1,
      drawn: [1, 3],
    },
    'ttl-ms': {
      type: 'integer',
      summary: 'length of the lease',
      unit: 'ms',
      min: 1,
      max: 600_000,
      default: 2000,
    },
    'hold-ms': {
      type: 'integer',
      summary: 'time that a client holds the lock',
      unit: 'ms',
      min: 0,
      max: 600_000,
      default: 500,
      drawn: [20, 500, 1800],
    },
    'stall-ms': {
      type: 'integer',
      summary: 'length of a stall of a client that holds the lock; 0: no stalls',
      unit: 'ms',
      min: 0,
      max: 600_000,
      default: 2000,
      drawn: [0, 2000],
    },
    'stall-every': {
      type: 'integer',
      summary: 'a client stalls each time it has acquired N locks',
      min: 1,
      max: 1_000_000,
      default: 5,
    },
    lease: {
      type: 'choice',
      summary: 'whether a client stops working when its lease has expired',
      choices: ['obeyed', 'ignored'],
      default: 'obeyed',
    },
  },
  plan({ options }) {
    const ttlMs = options['ttl-ms']
    const holderOptions: HolderOptions = {
      locks: options.locks,
      ttlMs,
      holdMs: options['hold-ms'],
      stallMs: options['stall-ms'],
      stallEvery: options['stall-every'],
    }
    const holders = new Map<number, Key>()
    return {
      observe: ({ type, f, process, key }) => {
        if (f === 'release' && holders.get(process as number) === key) holders.delete(process as number)
        else if (f === 'acquire' && type === 'ok') holders.set(process as number, key!)
      },
      keepsClients: true,
      final: planTakeovers(holders, options.locks, ttlMs),
      generator: eachThread(acquireAndRelease(holderOptions, { at: 'free', from: 0, held: 0 })),
      guard: holdAtMostOneLock,
      checkers: {
        'lock-safety': createLockSafetyChecker({
          leaseMs: options.lease === 'obeyed' ? ttlMs * SAFE_LEASE_FRACTION : Number.POSITIVE_INFINITY,
        }),
        stats: statsWithNotifications,
      },
    }
  },
})

/**
 * Wraps a client so that it holds at most one lock and releases only that lock. Other calls fail without being sent, so
 * the client of each system need not handle them. It also lets a holder die.
 */
const holdAtMostOneLock = (client: Client<LockCall>): Client<LockCall> => {
  let held: Pick<LockCall, 'key'> | undefined
  let isSent = false
  return {
    invoke: async (call, signal) => {
      isSent = false
      if (held !== undefined && (call.f === 'acquire' || call.key !== held.key))
        throw new NotSent(`this client holds lock ${held.key}`)
      if (held === undefined && call.f === 'release') throw new NotSent('this client holds no lock')
      held = undefined
      // After an error, the run closes the client, which ends its session and its renewals.
      if (call.f === 'release' && call.value !== null) throw new Error('the holder dies on purpose, without a release')
      isSent = true
      const answer = await client.invoke(call, signal)
      if (call.f === 'acquire') held = call
      return answer
    },
    close: () => client.close(),
    servedBy: () => (isSent ? client.servedBy?.() : undefined),
  }
}

/**
 * Adds the number of waiters woken per release to the stats, if the clients report it. More than one indicates a herd
 * effect.
 */
const statsWithNotifications: Checker<LockCall> = (history, limits) => {
  const verdict = createStatsChecker({ needs: ['acquire', 'release'] })(history, limits)
  let [notifications, releases] = [0, 0]
  for (const { type, f, value } of history) {
    if (type !== 'invoke' && f === 'acquire') notifications += value?.notifications ?? 0
    if (type === 'ok' && f === 'release') releases++
  }
  if (notifications === 0 || releases === 0) return verdict
  const notificationsPerRelease = Math.round((100 * notifications) / releases) / 100
  return { ...verdict, stats: { ...verdict.stats, notificationsPerRelease } }
}

interface HolderOptions {
  readonly locks: number
  readonly ttlMs: number
  readonly holdMs: number
  readonly stallMs: number
  readonly stallEvery: number
}

/** The state of one thread. `from` is the earliest time of its next call, in ns. */
interface State {
  readonly at: 'free' | 'holding'
  readonly from: number
  /** How many times the thread has acquired the lock. */
  readonly held: number
}

/** Generates one thread's alternating acquires and releases. */
const acquireAndRelease = (holderOptions: HolderOptions, state: State): Generator<LockCall> => ({
  step(context) {
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    const key = context.threads[0]! % holderOptions.locks
    const call: LockCall =
      state.at === 'free'
        ? { f: 'acquire', key, value: { ttlMs: holderOptions.ttlMs } }
        : { f: 'release', key, value: null }
    return { kind: 'call', call, at: Math.max(state.from, context.time), thread, next: this }
  },
  update(context, event) {
    if (event.type === 'invoke') return this
    const { held } = state
    if (event.f === 'release' || event.type !== 'ok')
      return acquireAndRelease(holderOptions, {
        at: 'free',
        from: context.time + milliseconds(RETRY_MS),
        held,
      })
    const stalls = holderOptions.stallMs > 0 && held % holderOptions.stallEvery === holderOptions.stallEvery - 1
    const workMs = holderOptions.holdMs + (stalls ? holderOptions.stallMs : 0)
    return acquireAndRelease(holderOptions, {
      at: 'holding',
      from: context.time + milliseconds(workMs),
      held: held + 1,
    })
  },
})

/** The final calls try this many locks. Each must wait for a lease, and clients may be expensive. */
const MAX_TAKEOVERS = 10
const MAX_AWAITED_LEASE_MS = 15_000
const TAKEOVER_RETRY_MS = 250

/**
 * Lets the holders of the main phase release their locks. Then one thread for each lock acquires it, dies, and acquires
 * it again.
 * @param holders the lock that each process holds; it changes while the run goes on
 */
const planTakeovers = (holders: ReadonlyMap<number, Key>, locks: number, ttlMs: number) => {
  const forThisThread = (make: (key: number, thread: number, context: Context) => Generator<LockCall>) =>
    eachThread<LockCall>({
      step: (context) => make(context.threads[0]! % locks, context.threads[0]!, context).step(context),
      update() {
        return this
      },
    })
  const release = forThisThread((_, thread, { threadOf }) => {
    // In a planned run, a thread may hold any lock.
    const [, key] = [...holders].find(([process]) => threadOf(process) === thread) ?? []
    return key === undefined ? done : once({ f: 'release', key, value: null })
  })
  const takeOver = forThisThread((key, thread) => {
    if (thread >= Math.min(locks, MAX_TAKEOVERS) || ttlMs > MAX_AWAITED_LEASE_MS) return done
    const acquireAnd = (next: Generator<LockCall>) => acquireWithin({ f: 'acquire', key, value: { ttlMs } }, next)
    const end = (value: { readonly dies: true } | null) => once<LockCall>({ f: 'release', key, value })
    return acquireAnd(sequence(end({ dies: true }), acquireAnd(end(null))))
  })
  return phases(release, takeOver)
}

/**
 * Repeats an acquire until it succeeds, and goes on with `next`. Gives up after twice the time that the checker allows.
 */
const acquireWithin = (
  call: LockCall & { readonly f: 'acquire' },
  next: Generator<LockCall>,
  at = 0,
  until?: number,
): Generator<LockCall> => ({
  step({ free: [thread], time }) {
    const end = until ?? time + milliseconds(2 * findExpiryLimitMs(call.value.ttlMs))
    if (thread === undefined) return { kind: 'pending', next: this }
    if (time >= end) return { kind: 'done' }
    return {
      kind: 'call',
      call,
      at: Math.max(at, time),
      thread,
      next: acquireWithin(call, next, at, end),
    }
  },
  update({ time }, { type, f }) {
    if (type === 'invoke' || f !== 'acquire') return this
    return type === 'ok' ? next : acquireWithin(call, next, time + milliseconds(TAKEOVER_RETRY_MS), until)
  },
})
