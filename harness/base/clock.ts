/**
 * The only file that reads a clock. The harness runs on a `Clock`, so that the same interpreter,
 * generators and schedule run on real time against containers and on virtual time in a simulation.
 */

export interface Clock {
  /** Integer nanoseconds since the clock's origin; never runs backwards. */
  now(): number
  /** Calls back once, `ns` from now, never before `after` has returned. Returns a function that cancels it. */
  after(ns: number, callback: () => void): () => void
  /** Calls back after all pending I/O and timers have run. */
  soon(callback: () => void): void
}

/** A clock that can be reset to zero. */
export interface RealClock extends Clock {
  /** Resets the clock to zero. Pending callbacks still run on time. */
  restart(): void
}

/**
 * Creates a monotonic real-time clock that starts at zero. An `exact` clock busy-polls for the last millisecond of a
 * wait. A clock `without polling` uses no CPU while it waits, but its timers fire up to 1 ms late.
 */
export const realClock = (waiting: 'exact' | 'without polling' = 'exact'): RealClock => {
  const round = waiting === 'exact' ? Math.floor : Math.ceil
  const elapsed = (): number => Math.round(performance.now() * 1e6)
  let origin = elapsed()
  return {
    now: () => elapsed() - origin,
    restart: () => {
      origin = elapsed()
    },
    after: (ns, callback) => {
      const due = elapsed() + ns
      let disarm: () => void
      const check = (): void => {
        if (elapsed() >= due) callback()
        else arm()
      }
      // Timers have a granularity of 1 ms. For shorter waits, poll the clock between event-loop turns.
      const arm = (): void => {
        const leftMs = round((due - elapsed()) / 1e6)
        if (leftMs < 1) {
          const immediate = setImmediate(check)
          disarm = () => clearImmediate(immediate)
        } else {
          const timer = setTimeout(check, leftMs)
          disarm = () => clearTimeout(timer)
        }
      }
      arm()
      return () => disarm()
    },
    soon: (callback) => {
      setImmediate(callback)
    },
  }
}

/** Sleeps on a clock. Returns early, without an error, when the signal aborts. */
export const sleep = (clock: Clock, ns: number, signal?: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal?.aborted) return resolve()
    const finish = (): void => {
      cancel()
      signal?.removeEventListener('abort', finish)
      resolve()
    }
    const cancel = clock.after(ns, finish)
    signal?.addEventListener('abort', finish)
  })

/** The machine's wall-clock time: for names and reports only, never for checking histories. */
export const wallTime = (): Date => new Date()

/** Monotonic milliseconds, for measuring durations. */
export const monotonicMs = (): number => performance.now()

export const seconds = (s: number): number => s * 1e9
/**
 * Converts milliseconds to nanoseconds, the unit of generators and histories.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { milliseconds } from 'schism'
 *
 * assert.equal(milliseconds(2), 2_000_000)
 * ```
 */
export const milliseconds = (ms: number): number => ms * 1e6

/**
 * Waits at most `ms` for `work`. After the deadline the work is not cancelled, but its result is ignored.
 * @throws the error of the work, or the one that `late` returns
 */
export const withDeadline = async <T>(
  clock: Clock,
  ms: number,
  work: () => T | Promise<T>,
  late: () => Error,
): Promise<T> => {
  let cancel = (): void => {}
  const deadline = new Promise<never>((_, reject) => {
    cancel = clock.after(milliseconds(ms), () => reject(late()))
  })
  try {
    return await Promise.race([work(), deadline])
  } finally {
    cancel()
  }
}
