/**
 * One simulated node: a program that can be started, killed, paused and restarted. Timers and received messages belong to
 * one run of the program. A pause defers them until the node resumes, and a kill discards them.
 */
import { UsageError } from '../../base/errors.ts';
import { ignoredAssertions } from '../shared/node/assertions.ts';
import { SimDisk } from '../shared/simulated/disk.ts';
import { sumSkewsMs } from '../shared/simulated/skews.ts';
/** The beginning of virtual time, in ms since 1970. */
const EPOCH_MS = Date.UTC(2026, 0, 1);
/** How long a sync takes. */
const SYNC_NS = { from: 200000, to: 4000000 };
export class SimNode {
    name;
    start;
    context;
    disk;
    /** The active clock skews by kind, each with the time at which it was set. */
    skews = new Map();
    state = 'gone';
    /** How often the program has been started. This number also serves as its process id. */
    run = 0;
    /** A stand-in for CPU time: 1 ns per callback. */
    work = 0;
    isStalled = false;
    /** If set, the program crashes at its next sync that has data to write. */
    diskError;
    slow = 1;
    syncs = new Set();
    program;
    /** Callbacks that were due while the node was paused, or its disk stalled. */
    waiting = [];
    stalled = [];
    constructor(name, start, context) {
        this.name = name;
        this.start = start;
        this.context = context;
        const { log } = context;
        this.disk = new SimDisk(log && ((text) => log.addEvent(name, `disk ${text}`)));
    }
    /** Starts the program, unless it runs. */
    begin() {
        if (this.state !== 'gone')
            return;
        this.state = 'running';
        this.context.log?.addEvent(this.name, 'process starts');
        this.context.watch?.forget(this.name);
        this.run++;
        this.waiting = [];
        this.guard(() => {
            this.program = this.start(this.world());
        });
    }
    kill() {
        if (this.state !== 'gone')
            this.context.log?.addEvent(this.name, 'process ends');
        this.state = 'gone';
        this.program = undefined;
        this.waiting = [];
        this.stalled = [];
    }
    pause() {
        if (this.state !== 'running')
            return;
        this.context.log?.addEvent(this.name, 'process is paused: messages and timers wait');
        this.state = 'paused';
    }
    resume() {
        if (this.state !== 'paused')
            return;
        this.context.log?.addEvent(this.name, 'process resumes');
        this.state = 'running';
        const due = this.waiting;
        this.waiting = [];
        for (const one of due)
            this.runCallback(this.run, one);
    }
    /** Ends the stall of the disk. */
    release() {
        this.isStalled = false;
        const due = this.stalled;
        this.stalled = [];
        for (const one of due)
            one();
    }
    /** Syncs take this many times as long as usual. */
    get slowness() {
        return this.slow;
    }
    /** Changes how slow syncs are, and rescales the remaining time of the syncs in progress. */
    set slowness(times) {
        const { scheduler } = this.context;
        const now = scheduler.now();
        for (const sync of this.syncs) {
            scheduler.cancel(sync.step);
            sync.at = now + Math.round(((sync.at - now) / this.slow) * times);
            sync.step = scheduler.at(sync.at, sync.end);
        }
        this.slow = times;
    }
    receive(message) {
        if (this.state === 'paused')
            this.waiting.push(() => this.receive(message));
        if (this.state !== 'running')
            return;
        this.work++;
        const unsynced = this.disk.atRisk;
        let result;
        try {
            result = this.program.receive(message);
        }
        catch (error) {
            this.fail(error);
        }
        if (result instanceof Promise)
            refusePromise(this.name, result);
        this.context.watch?.report('receive', message, this.disk.atRisk - unsynced);
    }
    /** How far the wall clock is ahead. */
    offsetMs() {
        return sumSkewsMs(this.skews.values(), this.context.scheduler.now());
    }
    world() {
        const { scheduler, nodes, send, printed, watch } = this.context;
        const { name, run } = this;
        const random = this.context.random.fork(`${name}/${run}`);
        return {
            self: name,
            nodes,
            assert: this.context.assertions?.start(name, this.disk.wipes) ?? ignoredAssertions,
            storage: this.disk.storage((then) => {
                if (this.disk.atRisk === 0) {
                    then();
                    return;
                }
                const ns = random.int(SYNC_NS.from, SYNC_NS.to) * this.slow;
                if (this.diskError !== undefined) {
                    printed(name, `sync: ${this.diskError}`);
                    this.kill();
                    return;
                }
                const at = scheduler.now() + ns;
                const end = () => {
                    this.syncs.delete(sync);
                    const done = () => this.runCallback(run, then);
                    if (this.isStalled)
                        this.stalled.push(done);
                    else
                        done();
                };
                const sync = { at, end, step: scheduler.at(at, end) };
                this.syncs.add(sync);
            }),
            send: (dest, body) => {
                const message = { src: name, dest, body };
                send(message);
                const isSyncing = this.syncs.size > 0 || this.stalled.length > 0;
                watch?.report('send', message, isSyncing ? this.disk.atRisk : 0);
            },
            after: (ms, callback) => {
                let isCancelled = false;
                // After a pause, an earlier deferred callback may still cancel this timer.
                const due = () => {
                    if (!isCancelled)
                        callback();
                };
                const timer = scheduler.at(scheduler.now() + ms * 1e6, () => this.runCallback(run, due));
                return () => {
                    isCancelled = true;
                    scheduler.cancel(timer);
                };
            },
            now: () => Math.floor(EPOCH_MS + scheduler.now() / 1e6 + this.offsetMs()),
            steady: () => scheduler.now() / 1e6,
            random: () => random.float(),
            log: (line) => printed(name, line),
        };
    }
    /** Runs a callback, or defers it while the node is paused. Drops it if the process that scheduled it has been killed. */
    runCallback(run, work) {
        if (run !== this.run || this.state === 'gone')
            return;
        if (this.state === 'paused') {
            this.waiting.push(work);
            return;
        }
        this.work++;
        this.guard(work);
    }
    guard(work) {
        try {
            work();
        }
        catch (error) {
            this.fail(error);
        }
    }
    fail(error) {
        // A wrong call of `world` is a mistake in the test, and no crash of the tested system.
        if (error instanceof UsageError)
            throw error;
        this.kill();
        this.context.failed(this.name, error);
    }
}
/** Rejects an async `receive`, because the simulation can neither schedule a promise's continuations nor catch their errors. */
const refusePromise = (node, promise) => {
    promise.catch(() => { });
    throw new UsageError(`${node}: receive returned a promise; expected a synchronous function`);
};
