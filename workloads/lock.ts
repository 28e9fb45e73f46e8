/**
 * Locks with a lease: each thread acquires a lock, works for a while and releases it, and retries shortly if the lock is
 * taken. With `stall-ms`, some holders stall while they hold the lock, as in a long garbage collection or a suspended
 * virtual machine, and continue without noticing (Kleppmann, "How to do distributed locking", 2016). `lease=ignored` models
 * such applications; `lease=obeyed` models applications that check the lease before every step.
 */

import { createLockSafetyChecker } from '../checkers/data-types/lock-safety/index.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import {
  type Checker,
  type Client,
  DefiniteError,
  defineWorkload,
  type Generator,
  type LockCall,
} from '../harness/index.ts'
import { eachThread, milliseconds } from '../harness/run/generators/index.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

/**
 * The fraction of a lease that a careful client relies on. Clocks drift, and the client must stop before the system grants
 * the lock to another client.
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
      default: 0,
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
    return {
      generator: eachThread(acquireAndRelease(holderOptions, { at: 'free', from: 0, held: 0 })),
      guard: holdAtMostOneLock,
      checkers: {
        'lock-safety': createLockSafetyChecker({
          leaseMs:
            options.lease === 'obeyed' ? ttlMs * SAFE_LEASE_FRACTION : Number.POSITIVE_INFINITY,
        }),
        stats: statsWithNotifications,
      },
    }
  },
})

/**
 * Wraps a client so that it holds at most one lock and releases only that lock. Other calls fail without being sent, so the
 * client of each system need not handle them.
 */
const holdAtMostOneLock = (client: Client<LockCall>): Client<LockCall> => {
  let held: Pick<LockCall, 'key'> | undefined
  let isSent = false
  return {
    invoke: async (call, signal) => {
      isSent = false
      if (held !== undefined && (call.f === 'acquire' || call.key !== held.key))
        throw new DefiniteError(`not sent: this client holds lock ${held.key}`)
      held = undefined
      isSent = true
      const answer = await client.invoke(call, signal)
      if (call.f === 'acquire') held = call
      return answer
    },
    close: () => client.close(),
    servedBy: () => (isSent ? client.servedBy?.() : undefined),
  }
}

/** Adds the number of waiters woken per release to the stats, if the clients report it. More than one indicates a herd effect. */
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
    const stalls =
      holderOptions.stallMs > 0 && held % holderOptions.stallEvery === holderOptions.stallEvery - 1
    const workMs = holderOptions.holdMs + (stalls ? holderOptions.stallMs : 0)
    return acquireAndRelease(holderOptions, {
      at: 'holding',
      from: context.time + milliseconds(workMs),
      held: held + 1,
    })
  },
})
