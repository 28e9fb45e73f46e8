/** How many steps pass between polls of the time and memory limits. */
const POLL_STEPS = 100000;
class OutOfSteps extends Error {
    name = 'OutOfSteps';
}
export class SearchBudget {
    meter;
    steps;
    spent = 0;
    nextPoll;
    bytes = 0;
    constructor(meter, steps) {
        this.meter = meter;
        this.steps = steps;
        this.nextPoll = Math.min(POLL_STEPS, steps);
    }
    /** Counts steps of work, about ten nanoseconds each, and aborts `run` when the budget is used up. @throws OutOfLimits */
    spend(steps) {
        this.spent += steps;
        if (this.spent < this.nextPoll)
            return;
        if (this.spent >= this.steps)
            throw new OutOfSteps();
        this.nextPoll = Math.min(this.spent + POLL_STEPS, this.steps);
        this.meter.poll();
    }
    /** Charges memory to the meter. `run` releases it when the work ends. @throws OutOfLimits */
    hold(bytes) {
        this.bytes += bytes;
        this.meter.bytes += bytes;
        if (bytes > 100000)
            this.meter.poll();
    }
    /** The result of the work, or undefined if the steps ran out. @throws OutOfLimits */
    run(work) {
        try {
            return work();
        }
        catch (error) {
            if (error instanceof OutOfSteps)
                return undefined;
            throw error;
        }
        finally {
            this.hold(-this.bytes);
        }
    }
}
