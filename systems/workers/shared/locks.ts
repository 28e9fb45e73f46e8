/** Answers the calls of the `lock` workload with a lock library. The worker holds each lock on behalf of its client. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { LockCall } from '../../../harness/index.ts'
import type { RunningWorker, WorkerContext } from './program.ts'

export interface HeldLock {
  /** Only for a library that renews the lease: whether it still tells its user that the lock is held. */
  readonly isHeld?: (() => boolean) | undefined
  release(): Promise<unknown>
}

export interface LockLibrary extends Pick<RunningWorker, 'ready'> {
  /** Tries once to acquire the lock for `ttlMs`. @returns undefined if the library refuses */
  tryAcquire(name: string, ttlMs: number): Promise<HeldLock | undefined>
}

export const renewalOption = {
  type: 'choice',
  summary: 'whether the library renews leases, and holders rely on it to report a lost lock',
  choices: ['off', 'on'],
  default: 'off',
  drawn: ['off', 'on'],
} as const

/**
 * No library can renew a lease while its process stands still. A holder that stalled for this share of its lease claims
 * nothing.
 */
const STALL_SHARE = 0.1
const TICK_MS = 20
/** A release may hang during a fault. The client must still learn whether the lease was renewed. */
const RELEASE_MS = 500
/**
 * A lock whose client never comes back is released after this many leases, because the library would renew it for ever.
 */
const ABANDONED_AFTER_LEASES = 10

/** Starts to watch the event loop. The returned function stops, and returns the longest time without a turn, in ms. */
const measureStalls = (): (() => number) => {
  let [last, longest] = [performance.now(), 0]
  const tick = (): number => {
    const now = performance.now()
    longest = Math.max(longest, now - last)
    last = now
    return longest
  }
  const timer = setInterval(tick, TICK_MS)
  return () => {
    clearInterval(timer)
    return tick()
  }
}

export const serveLocks = (
  context: Pick<WorkerContext, 'fail'>,
  { tryAcquire, ...lifecycle }: LockLibrary,
): RunningWorker<LockCall> => {
  /** For each client that holds a lock: a function that releases it, and returns whether it was renewed until then. */
  const releases = new Map<number, () => Promise<boolean>>()
  let isStopping = false
  const hold = (client: number, lock: HeldLock, ttlMs: number, stopMeasuring: () => number) => {
    const release = async (): Promise<boolean> => {
      releases.delete(client)
      clearTimeout(abandoned)
      const isRenewed = stopMeasuring() < ttlMs * STALL_SHARE && lock.isHeld?.() === true
      // The holder has left its critical section. If the release fails, the lease still ends.
      await Promise.race([lock.release().catch(() => {}), sleep(RELEASE_MS)])
      return isRenewed
    }
    const abandoned = setTimeout(release, ttlMs * ABANDONED_AFTER_LEASES)
    releases.set(client, release)
  }
  return {
    ...lifecycle,
    // A library may free its locks when the process exits, so the holders must finish first.
    async stop() {
      isStopping = true
      while (releases.size > 0) await sleep(TICK_MS)
    },
    async invoke(call, { client, signal }) {
      if (call.f === 'release') {
        const release = releases.get(client) ?? context.fail('this client does not hold the lock')
        return (await release()) ? { renewed: true } : null
      }
      if (isStopping) return context.fail('the worker is shutting down')
      const stopMeasuring = measureStalls()
      let lock: HeldLock | undefined
      try {
        lock = await tryAcquire(`lock-${call.key ?? 0}`, call.value.ttlMs)
      } finally {
        if (lock === undefined) stopMeasuring()
      }
      if (lock === undefined) return context.fail('the library refused the lock')
      hold(client, lock, call.value.ttlMs, stopMeasuring)
      if (signal.aborted) await releases.get(client)?.()
      return call.value
    },
  }
}

interface Redis {
  on(event: 'error', listener: () => void): unknown
  ping(): Promise<unknown>
}

/** Opens an ioredis client with default settings for each server. */
export const connectToEachRedis = async (context: Pick<WorkerContext, 'load' | 'redis'>) => {
  const { Redis } = await context.load<{ Redis: new (address: object) => Redis }>('ioredis')
  const clients = context.redis().map((address) => new Redis(address))
  // ioredis reconnects by itself, and would print each failed attempt.
  for (const client of clients) client.on('error', () => {})
  return { clients, ready: () => Promise.all(clients.map((client) => client.ping())) }
}
