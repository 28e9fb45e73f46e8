/**
 * Eventual consistency for registers, with one cell per register. A value may be final only if no acknowledged write must
 * come after it.
 */
import { NONE } from '../../core/history/history.ts';
import { show } from '../../core/model.ts';
import { NEVER } from '../../shared/part.ts';
import { toRegisterColumns } from '../../shared/registers/registers.ts';
import { filterIndices } from '../../shared/sorting.ts';
import { CellHistory, UNSETTLED } from './cells.ts';
const settings = { initial: null, failedCas: 'drop', cas: true };
/** One cell per register. Each value of a register is one state. */
export class RegisterCells extends CellHistory {
    reads;
    all;
    /** The version that each of `reads` returned. */
    saw;
    states = [];
    /** Used if `order` is `session`: the versions that a process saw and then overwrote, and that therefore cannot be final. */
    replaced;
    constructor(history, quiescentFrom, order, meter) {
        const all = toRegisterColumns(history, settings);
        const { start, end, key, observed, installed, versions } = all;
        super(history, order, versions.keys, versions.size, Array(versions.keys).keys());
        this.all = all;
        meter.bytes += all.size * 24 + versions.bytes + versions.size * 21;
        for (let op = 0; op < all.size; op++) {
            meter.step();
            if (installed[op] === NONE)
                continue;
            this.noteUpdate(key[op], key[op], installed[op], start[op], end[op]);
        }
        this.replaced = order === 'session' ? findReplaced(all, meter) : new Map();
        const isRead = (op) => installed[op] === NONE && observed[op] !== NONE;
        const reading = Int32Array.from(filterIndices(all.size, isRead));
        reading.sort((a, b) => end[a] - end[b]);
        this.reads = Array.from(reading, (op) => ({ start: start[op], end: end[op], key: key[op] }));
        this.saw = reading.map((op) => observed[op]);
        this.reads.forEach((read, at) => {
            meter.step();
            const state = this.saw[at];
            if (read.end <= quiescentFrom)
                this.early[state] = 1;
            const first = this.first[state];
            if (state < this.keys || (first !== NONE && first < read.end))
                return;
            const why = first === NONE ? 'it was never written' : 'its write began only later';
            this.phantoms.push({ cell: read.key, state, read: at, why });
        });
    }
    isLegalFinalState(cell, state) {
        return super.isLegalFinalState(cell, state) && this.findReplacement(state) === undefined;
    }
    /**
     * Returns the write that overwrote this value, if any. A value that was written more than once is exempt, because it may
     * have been restored.
     */
    findReplacement(state) {
        return this.updates[state] === 1 && state >= this.keys ? this.replaced.get(state) : undefined;
    }
    cellsOf(key) {
        return [key];
    }
    visit(_, replicas) {
        this.states = replicas.map(({ last }) => {
            const first = this.saw[last[0]];
            return last.every((read) => this.saw[read] === first) ? first : UNSETTLED;
        });
    }
    state(_, replica) {
        return this.states[replica];
    }
    mayRecur(_, state) {
        return this.updates[state] > 1;
    }
    differs(_, read) {
        return this.saw[read] !== this.states[0];
    }
    name(cell) {
        return String(this.label(cell));
    }
    label(cell) {
        return this.history.keys[cell] ?? 'the register';
    }
    describeState(cell, state) {
        return `${this.name(cell)} = ${show(this.all.versions.value(state))}`;
    }
    contradiction(cell, state) {
        if (state >= this.keys && this.first[state] === NONE)
            return undefined;
        const { history, all } = this;
        const { partner, process } = history.columns;
        const value = (version) => show(all.versions.value(version));
        const replacement = this.findReplacement(state);
        if (replacement !== undefined) {
            const { knew, write } = replacement;
            return {
                type: 'lost',
                updates: [this.first[state], all.start[knew], all.start[write]],
                why: `process ${all.process[write]} had seen ${value(state)} before its write of ` +
                    `${value(all.installed[write])}, which was acknowledged at ${history.moment(all.end[write])}`,
            };
        }
        const [before, acked] = [this.last[state], this.acked[cell]];
        const after = before === NONE
            ? 'and the register held that before the first write'
            : `and began after every write of ${value(state)} was over (${history.moment(partner[before])})`;
        return {
            type: 'lost',
            updates: before === NONE ? [acked] : [before, acked],
            why: `process ${process[acked]}'s write of ${value(all.installed[all.start.indexOf(acked)])} was acknowledged at ` +
                `${history.moment(partner[acked])} ${after}`,
        };
    }
}
/** Finds the versions that a process read or wrote and then overwrote with an acknowledged write. O(n). */
const findReplaced = (all, meter) => {
    const { key, process, end, observed, installed, versions } = all;
    const replaced = new Map();
    /** For each process and key: its next acknowledged write. The scan runs backwards. */
    const nextWrites = new Map();
    for (let op = all.size - 1; op >= 0; op--) {
        meter.step();
        if (end[op] === NEVER)
            continue;
        const session = process[op] * versions.keys + key[op];
        const note = (version) => {
            const write = nextWrites.get(session);
            if (write !== undefined && version !== NONE && version !== installed[write])
                replaced.set(version, { knew: op, write });
        };
        note(installed[op]);
        if (installed[op] !== NONE)
            nextWrites.set(session, op);
        note(observed[op]);
    }
    return replaced;
};
