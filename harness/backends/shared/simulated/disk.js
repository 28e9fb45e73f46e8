/**
 * The disk of a simulated node. A write is visible at once, but a sync takes time. A power failure keeps a random prefix of
 * the unsynced writes and loses the rest. Torn writes are not modelled, because checksums would reject them.
 */
import { DiskContent } from '../node/content.ts';
export class SimDisk {
    report;
    /** How often the disk has been wiped. */
    wipes = 0;
    /** The content that programs read, including unsynced writes. */
    visible = new DiskContent();
    /** The content that survives a power failure. */
    durable = new DiskContent();
    /** The writes that are in `visible` but not yet in `durable`, oldest first. */
    unsynced = [];
    /** Counts power failures and wipes. A sync that began before one has no effect. */
    epoch = 0;
    /** @param report called with a description of each disk event */
    constructor(report) {
        this.report = report;
    }
    storage(delay) {
        const write = (one) => {
            this.report?.(describeWrite(one));
            this.visible.apply(one);
            this.unsynced.push(one);
        };
        return {
            get: (name) => this.visible.values.get(name),
            put: (name, value) => write({ kind: 'put', name, value }),
            entries: (name) => this.visible.log(name),
            append: (name, value) => write({ kind: 'append', name, value }),
            truncate: (name, length) => write({ kind: 'truncate', name, length }),
            sync: (then) => {
                const { epoch } = this;
                const covered = this.unsynced.at(-1);
                delay(() => {
                    if (epoch === this.epoch && covered !== undefined)
                        this.makeDurable(covered);
                    then();
                });
            },
        };
    }
    get isEmpty() {
        return this.visible.isEmpty;
    }
    /** How many writes a power failure could lose. */
    get atRisk() {
        return this.unsynced.length;
    }
    /** Simulates a power failure, which keeps a random prefix of the unsynced writes. @returns how many writes were lost */
    loseUnsynced(random) {
        const survive = random.int(0, this.unsynced.length);
        const lost = this.unsynced.length - survive;
        for (const [nth, one] of this.unsynced.entries())
            this.report?.(`${nth < survive ? 'keeps' : 'loses'} unsynced ${describeWrite(one)}`);
        for (const one of this.unsynced.slice(0, survive))
            this.durable.apply(one);
        this.unsynced = [];
        this.visible = this.durable.copy();
        this.epoch++;
        return lost;
    }
    wipe() {
        this.report?.('is wiped');
        this.wipes++;
        this.visible = new DiskContent();
        this.durable = new DiskContent();
        this.unsynced = [];
        this.epoch++;
    }
    /** Makes all writes up to and including this one durable. */
    makeDurable(covered) {
        const end = this.unsynced.indexOf(covered);
        for (const one of this.unsynced.slice(0, end + 1))
            this.durable.apply(one);
        this.unsynced = this.unsynced.slice(end + 1);
        if (end >= 0)
            this.report?.(this.atRisk === 0 ? 'synced' : `synced, except for the last ${this.atRisk}`);
    }
}
const describeWrite = (write) => `${write.kind} ${write.name} ${write.kind === 'truncate' ? `to ${write.length}` : JSON.stringify(write.value)}`;
