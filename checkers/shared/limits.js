import { NotInModel } from '../core/model.ts';
/** Thrown when a check exceeds its limits; the message says which. */
export class OutOfLimits extends Error {
    name = 'OutOfLimits';
}
/** @throws OutOfLimits */
export const checkLimits = (limits, bytes) => {
    const reason = limits.exceeded(bytes);
    if (reason !== undefined)
        throw new OutOfLimits(reason);
};
/** Runs `work`; if it exceeds the limits, returns the result of `otherwise` instead. */
export const unlessOutOfLimits = (work, otherwise) => {
    try {
        return work();
    }
    catch (error) {
        if (error instanceof OutOfLimits)
            return otherwise();
        throw error;
    }
};
/**
 * Runs a search for violations. If it exceeds the limits after finding one, the error is swallowed so that the violation is
 * still reported.
 * @throws OutOfLimits
 */
export const searchKeepingViolations = (search, isViolated) => {
    try {
        search();
    }
    catch (error) {
        if (!(error instanceof OutOfLimits && isViolated()))
            throw error;
    }
};
/** The limits are checked once per this many steps, which take well under 10 ms. */
const STEPS_PER_POLL = 1 << 14;
/** Tracks a check's memory use and polls the limits periodically. */
export class Meter {
    limits;
    bytes;
    steps = 0;
    constructor(limits, 
    /** The bytes allocated by the check's own tables. */
    bytes = 0) {
        this.limits = limits;
        this.bytes = bytes;
    }
    /** Accounts for allocated bytes (negative for freed ones) and checks the limits. @throws OutOfLimits */
    hold(bytes) {
        this.bytes += bytes;
        this.poll();
    }
    /** Call once per iteration of a loop whose body takes about 100 ns. @throws OutOfLimits */
    step() {
        if (++this.steps % STEPS_PER_POLL === 0)
            this.poll();
    }
    /** Call between phases, and in loops with slow iterations. @throws OutOfLimits */
    poll() {
        checkLimits(this.limits, this.bytes);
    }
}
/**
 * Runs a check, and turns OutOfLimits and NotInModel into an unknown verdict.
 * @param reader the model or checker to name if an operation cannot be read
 */
export const runWithinLimits = (reader, check) => {
    try {
        return check();
    }
    catch (error) {
        if (error instanceof OutOfLimits)
            return { valid: 'unknown', reason: error.message };
        if (error instanceof NotInModel)
            return { valid: 'unknown', reason: `${reader} cannot read this history: ${error.message}` };
        throw error;
    }
};
