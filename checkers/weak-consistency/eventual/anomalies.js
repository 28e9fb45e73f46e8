import { appendTo } from '../../core/maps.ts';
import { abbreviateList, makeAnomaly } from '../../shared/format.ts';
export class EventualAnomalies {
    cells;
    divergences = [];
    wrong = new Map();
    constructor(cells) {
        this.cells = cells;
    }
    noteDivergence(cell, pair) {
        this.divergences.push({ cell, pair });
    }
    /** Records that these replicas agree on a state that no order of the updates produces. */
    noteWrongState(cell, state, replicas) {
        const { type } = this.cells.contradiction(cell, state) ?? {};
        // If no update could have produced the state, skip it here: it is reported as a phantom.
        if (type === undefined)
            return;
        appendTo(this.wrong, type, { cell, state, replica: replicas[0], replicas: replicas.length });
    }
    formatAnomalies() {
        return [
            this.formatDivergence(),
            ...['lost', 'resurrected'].map((type) => this.formatWrongState(type)),
            this.formatPhantom(),
            this.formatDuplicated(),
        ];
    }
    counts() {
        return {
            divergent: this.divergences.length,
            lost: this.wrong.get('lost')?.length ?? 0,
            resurrected: this.wrong.get('resurrected')?.length ?? 0,
            phantom: new Set(this.cells.phantoms.map(({ cell, state }) => `${cell} ${state}`)).size,
            duplicated: new Set(this.cells.duplicates.map(({ cell }) => cell)).size,
        };
    }
    formatDivergence() {
        const { cells } = this;
        const [example] = this.divergences;
        if (example === undefined)
            return undefined;
        const { cell, pair } = example;
        const reads = pair.map(({ replica }) => replica.last.at(-1));
        const states = pair.map(({ replica, state }, at) => `${replica.name} ${cells.describeState(cell, state)} ${this.formatRead(reads[at])}`);
        const summary = `the replicas differ in the end about ${this.formatCells(this.divergences)}: ${states.join(', ')}`;
        return this.anomaly('divergence', summary, this.divergences, reads);
    }
    formatWrongState(type) {
        const [example, ...others] = this.wrong.get(type) ?? [];
        if (example === undefined)
            return undefined;
        const { cells } = this;
        const { cell, state, replica, replicas } = example;
        const { updates, why } = cells.contradiction(cell, state);
        const read = replica.last.at(-1);
        const who = replicas === 1 ? replica.name : `all ${replicas} replicas agree and ${replica.name}`;
        const summary = `${this.formatCells([example, ...others])} ${others.length === 0 ? 'is' : 'are'} ${type}: ` +
            `${who} ${cells.describeState(cell, state)} ${this.formatRead(read)}, but ${why}`;
        return this.anomaly(type, summary, [example, ...others], [read], updates);
    }
    formatPhantom() {
        const { phantoms } = this.cells;
        const [example] = phantoms;
        if (example === undefined)
            return undefined;
        const { cell, state, read, why } = example;
        const summary = `${this.formatCells(phantoms)}: ${this.formatReader(read)} saw that the replica ` +
            `${this.cells.describeState(cell, state)}, but ${why}`;
        return this.anomaly('phantom', summary, phantoms, [read]);
    }
    formatDuplicated() {
        const { duplicates } = this.cells;
        const [example] = duplicates;
        if (example === undefined)
            return undefined;
        const summary = `${this.formatCells(duplicates)} more than once in a read: ${this.formatReader(example.read)} ` +
            `read ${this.cells.name(example.cell)} more than once`;
        return this.anomaly('duplicated', summary, duplicates, [example.read]);
    }
    anomaly(type, summary, cells, reads, updates = []) {
        const positions = [...updates, ...reads.map((read) => this.cells.reads[read].start)];
        const elements = distinctCells(cells)
            .slice(0, 1000)
            .map((cell) => this.cells.label(cell));
        return { ...makeAnomaly(this.cells.history, type, summary, positions), elements };
    }
    formatCells(some) {
        const cells = distinctCells(some);
        if (cells.length === 1)
            return this.cells.name(cells[0]);
        const names = cells.map((cell) => String(this.cells.label(cell)));
        return `${cells.length} (${abbreviateList(names)})`;
    }
    /** Identifies a read, e.g. "(process 3's read of 12.410 s)". */
    formatRead(read) {
        const { history, reads } = this.cells;
        const { start } = reads[read];
        return `(process ${history.columns.process[start]}'s read of ${history.moment(start)})`;
    }
    formatReader(read) {
        const { history, reads } = this.cells;
        const { start, end } = reads[read];
        return `process ${history.columns.process[start]}, reading at ${history.moment(end)},`;
    }
}
const distinctCells = (some) => [
    ...new Set(some.map(({ cell }) => cell)),
];
