import { monotonicMs } from '../base/clock.ts';
export const DEFAULT_CHECK_LIMITS = { timeoutMs: 60000, memoryBytes: 2 ** 31 };
export const outOfTime = ({ timeoutMs }) => ({
    code: 'out-of-time',
    message: `out of time: the limit is ${timeoutMs / 1000} s`,
});
export const outOfMemory = ({ memoryBytes }) => ({
    code: 'out-of-memory',
    message: `out of memory: the limit is ${memoryBytes / 2 ** 20} MiB`,
});
/** Starts the time limit now. */
export const startLimits = (limits) => {
    const deadline = monotonicMs() + limits.timeoutMs;
    let last;
    return {
        exceeded: (bytes) => {
            const isLate = monotonicMs() > deadline;
            if (!isLate && bytes <= limits.memoryBytes)
                return undefined;
            last = isLate ? outOfTime(limits) : outOfMemory(limits);
            return last.message;
        },
        takeExceeded: () => {
            const reason = last;
            last = undefined;
            return reason;
        },
    };
};
