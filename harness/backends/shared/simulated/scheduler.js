import { EventQueue } from './queue.ts';
const WINDOW_NS = 1e9;
/** A simulated second had more events than any correct system produces, typically because messages multiply without bound. */
export class EventStorm extends Error {
    events;
    withinMs = WINDOW_NS / 1e6;
    constructor(events) {
        super(`${events} events within a simulated second`);
        this.events = events;
    }
}
export class Scheduler {
    timeLimitNs;
    maxEventsPerSecond;
    time = 0;
    /** The end of the current simulated second, in ns. The event storm check counts events per second. */
    secondEnd = 0;
    eventsInSecond = 0;
    orders = 0;
    queue = new EventQueue();
    /** Whether promise continuations may be pending. They must run before time advances. */
    hasPendingPromises = true;
    realWork;
    /** How many events have happened. */
    steps = 0;
    /** Gets to run before time advances. */
    companion;
    /**
     * @param timeLimitNs how much virtual time one call of `run` may take
     * @param maxEventsPerSecond per simulated second
     */
    constructor(timeLimitNs = Number.POSITIVE_INFINITY, maxEventsPerSecond = Number.POSITIVE_INFINITY) {
        this.timeLimitNs = timeLimitNs;
        this.maxEventsPerSecond = maxEventsPerSecond;
    }
    now() {
        return this.time;
    }
    /** Schedules a callback that may settle promises, `ns` from now. The harness uses this. @returns a function that cancels it */
    after(ns, callback) {
        const step = this.push(this.time + Math.max(0, Math.ceil(ns)), callback, true);
        return () => this.cancel(step);
    }
    soon(callback) {
        this.after(0, callback);
    }
    /** Schedules a callback for the absolute time `ns`, or now if that has passed. Nodes use this; it must not settle promises. */
    at(ns, callback) {
        return this.push(Math.max(this.time, Math.ceil(ns)), callback, false);
    }
    cancel(step) {
        this.queue.remove(step);
    }
    /** Signals that a promise was settled, so that its continuations run before time advances. */
    notifyPromiseSettled() {
        this.hasPendingPromises = true;
    }
    /** Stops the clock until work in real time has settled. */
    standStill(work) {
        this.realWork = Promise.allSettled([this.realWork, work]);
        return work;
    }
    /**
     * Runs events until `work` settles.
     * @throws Error if no events are left or the time limit is reached
     * @throws EventStorm
     */
    async run(work) {
        const deadline = this.time + this.timeLimitNs;
        let settled = false;
        const finish = () => {
            settled = true;
        };
        work.then(finish, finish);
        this.hasPendingPromises = true;
        for (;;) {
            if (this.hasPendingPromises) {
                this.hasPendingPromises = false;
                await settlePromises();
                if (settled)
                    return work;
            }
            if (this.realWork !== undefined) {
                const { realWork } = this;
                this.realWork = undefined;
                await realWork;
                this.hasPendingPromises = true;
                continue;
            }
            if (this.steps % YIELD_STEPS === 0)
                await yieldToProcess();
            const running = this.companion?.runUntil(this.queue.peek()?.at ?? deadline);
            if (running !== undefined)
                await running;
            const next = this.queue.pop();
            if (next === undefined)
                throw new Error('simulation deadlock: no events are scheduled');
            if (next.at > deadline)
                throw new Error(`the work still waits after ${this.timeLimitNs / 1e9} simulated seconds`);
            this.time = next.at;
            this.steps++;
            if (next.at >= this.secondEnd) {
                this.secondEnd = next.at + WINDOW_NS;
                this.eventsInSecond = 0;
            }
            if (++this.eventsInSecond > this.maxEventsPerSecond)
                throw new EventStorm(this.eventsInSecond);
            if (next.settlesPromises)
                this.hasPendingPromises = true;
            next.callback();
        }
    }
    push(at, callback, settlesPromises) {
        const step = { at, order: this.orders++, heapIndex: -1, callback, settlesPromises };
        this.queue.push(step);
        return step;
    }
}
/** Resolves when the microtask queue is empty. */
const settlePromises = () => new Promise((resolve) => process.nextTick(resolve));
/** After this many events, the scheduler yields so that the process can handle signals, timers and worker messages. */
const YIELD_STEPS = 4096;
const yieldToProcess = () => new Promise((resolve) => setImmediate(resolve));
