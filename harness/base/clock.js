/**
 * The only file that reads a clock. The harness runs on a `Clock`, so that the same interpreter,
 * generators and schedule run on real time against containers and on virtual time in a simulation.
 */
/**
 * Creates a monotonic real-time clock that starts at zero. An `exact` clock busy-polls for the last millisecond of a wait. A
 * clock `without polling` uses no CPU while it waits, but its timers fire up to 1 ms late.
 */
export const realClock = (waiting = 'exact') => {
    const round = waiting === 'exact' ? Math.floor : Math.ceil;
    const elapsed = () => Math.round(performance.now() * 1e6);
    let origin = elapsed();
    return {
        now: () => elapsed() - origin,
        restart: () => {
            origin = elapsed();
        },
        after: (ns, callback) => {
            const due = elapsed() + ns;
            let disarm;
            const check = () => {
                if (elapsed() >= due)
                    callback();
                else
                    arm();
            };
            // Timers have a granularity of 1 ms. For shorter waits, poll the clock between event-loop turns.
            const arm = () => {
                const leftMs = round((due - elapsed()) / 1e6);
                if (leftMs < 1) {
                    const immediate = setImmediate(check);
                    disarm = () => clearImmediate(immediate);
                }
                else {
                    const timer = setTimeout(check, leftMs);
                    disarm = () => clearTimeout(timer);
                }
            };
            arm();
            return () => disarm();
        },
        soon: (callback) => {
            setImmediate(callback);
        },
    };
};
/** Sleeps on a clock. Returns early, without an error, when the signal aborts. */
export const sleep = (clock, ns, signal) => new Promise((resolve) => {
    if (signal?.aborted)
        return resolve();
    const finish = () => {
        cancel();
        signal?.removeEventListener('abort', finish);
        resolve();
    };
    const cancel = clock.after(ns, finish);
    signal?.addEventListener('abort', finish);
});
/** The machine's wall-clock time: for names and reports only, never for checking histories. */
export const wallTime = () => new Date();
/** Monotonic milliseconds, for measuring durations. */
export const monotonicMs = () => performance.now();
/** Reads the kernel's monotonic clock, in ns. The result is comparable between processes on the same machine. */
export const kernelTimeNs = () => Number(process.hrtime.bigint());
export const seconds = (s) => s * 1e9;
/**
 * Converts milliseconds to nanoseconds, the unit of generators and histories.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { milliseconds } from 'schism/generators'
 *
 * assert.equal(milliseconds(2), 2_000_000)
 * ```
 */
export const milliseconds = (ms) => ms * 1e6;
/**
 * Waits at most `ms` for `work`. After the deadline the work is not cancelled, but its result is ignored.
 * @throws the error of the work, or the one that `late` returns
 */
export const withDeadline = async (clock, ms, work, late) => {
    let cancel = () => { };
    const deadline = new Promise((_, reject) => {
        cancel = clock.after(milliseconds(ms), () => reject(late()));
    });
    try {
        return await Promise.race([work(), deadline]);
    }
    finally {
        cancel();
    }
};
