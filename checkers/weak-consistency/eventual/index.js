import { NEMESIS, OK } from '../../core/history/history.ts';
import { appendTo } from '../../core/maps.ts';
import { defineOptions } from '../../shared/checker-options.ts';
import { defineChecker, explainMissingFinalReads, makeVerdict, } from '../../shared/define-checker.ts';
import { abbreviateList } from '../../shared/format.ts';
import { roundToThousandths } from '../../shared/quantiles.ts';
import { explainMissingQuiescence, findFinalReads, findQuiescence, listNodes, } from '../../shared/quiescence.ts';
import { EventualAnomalies } from './anomalies.ts';
import { UNSETTLED } from './cells.ts';
import { RegisterCells } from './registers.ts';
import { SetCells } from './sets.ts';
export const createEventualChecker = ({ graceMs = 0, order = 'realtime', }) => defineChecker('eventual', (history, meter) => {
    const quiescentFrom = findQuiescence(history);
    const cells = isSet(history)
        ? new SetCells(history, quiescentFrom, order, meter)
        : new RegisterCells(history, quiescentFrom, order, meter);
    const { time } = history.columns;
    const from = (quiescentFrom < 0 ? 0 : time[quiescentFrom]) + graceMs * 1e6;
    const replicas = findFinalReads(history, cells.reads, ({ start }) => start > quiescentFrom && time[start] >= from);
    const findings = new EventualAnomalies(cells);
    const unsettledReason = explainMissingQuiescence(history);
    const comparison = new ReplicaComparison(cells, listNodes(history), findings, meter);
    if (unsettledReason === undefined)
        for (let key = 0; key < cells.keys; key++)
            comparison.visit(key, replicas.get(key));
    const stats = {
        ...makeStats(cells, findings),
        ...measureConvergence(cells, comparison.agreeing, quiescentFrom),
    };
    const vacuous = cells.reads.length === 0 ? 'nothing was ever read' : undefined;
    return makeVerdict(findings.formatAnomalies(), [unsettledReason, ...comparison.reasons()], stats, vacuous);
});
export const eventualChecker = createEventualChecker({});
/**
 * Whether the history is about sets rather than registers. The update types decide; without updates, it is a set if reads
 * return lists.
 */
const isSet = ({ fs, columns: { type, value, process } }) => fs.includes('add') ||
    fs.includes('remove') ||
    (!fs.includes('write') &&
        !fs.includes('cas') &&
        type.some((one, at) => one === OK && process[at] !== NEMESIS && Array.isArray(value.at(at))));
class ReplicaComparison {
    cells;
    nodes;
    findings;
    meter;
    /** Keys on which all replicas agree. */
    agreeing = new Map();
    unread = [];
    unsettled = [];
    unresolved = [];
    constructor(cells, nodes, findings, meter) {
        this.cells = cells;
        this.nodes = nodes;
        this.findings = findings;
        this.meter = meter;
    }
    visit(key, replicas) {
        const { cells } = this;
        this.noteUnread(key, replicas ?? []);
        if (replicas === undefined)
            return;
        cells.visit(key, replicas);
        let agree = true;
        for (const cell of cells.cellsOf(key)) {
            this.meter.step();
            if (!this.compare(cell, replicas))
                agree = false;
        }
        if (agree)
            this.agreeing.set(key, replicas);
    }
    reasons() {
        const { unread, unsettled, unresolved } = this;
        const list = (names, why) => names.length === 0 ? undefined : `${why}: ${abbreviateList(names)}`;
        return [
            explainMissingFinalReads(unread),
            list(unsettled, 'concurrent last reads of one replica differ'),
            list(unresolved, 'updates of unknown outcome may have come between reads that differ'),
        ];
    }
    noteUnread(key, replicas) {
        if (!this.cells.isUpdated(key))
            return;
        const name = this.cells.history.keys[key];
        const of = name === undefined ? '' : `${name} `;
        if (this.nodes.length === 0 && replicas.length === 0)
            this.unread.push(`${of}at any replica`);
        for (const node of this.nodes)
            if (!replicas.some((replica) => replica.name === node))
                this.unread.push(`${of}at ${node}`);
    }
    compare(cell, replicas) {
        const { cells, findings } = this;
        const first = cells.state(cell, 0);
        for (let replica = 0; replica < replicas.length; replica++) {
            const state = cells.state(cell, replica);
            if (state !== UNSETTLED && state === first)
                continue;
            this.compareInPairs(cell, replicas);
            return false;
        }
        if (!cells.isLegalFinalState(cell, first))
            findings.noteWrongState(cell, first, replicas);
        return true;
    }
    /** Compares the settled replicas pairwise, so that an unsettled replica cannot hide a divergence between two others. */
    compareInPairs(cell, replicas) {
        const { cells, findings } = this;
        const settled = replicas
            .map((replica, at) => ({ replica, state: cells.state(cell, at) }))
            .filter(({ state }) => state !== UNSETTLED);
        const pair = this.contradictoryPair(cell, settled);
        if (pair !== undefined) {
            findings.noteDivergence(cell, pair);
            return;
        }
        const wrong = settled.find(({ state }) => !cells.isLegalFinalState(cell, state));
        if (wrong !== undefined)
            findings.noteWrongState(cell, wrong.state, [wrong.replica]);
        else if (settled.length < replicas.length)
            this.unsettled.push(cells.name(cell));
        else
            this.unresolved.push(cells.name(cell));
    }
    /** Finds two replicas whose difference no indeterminate update between their reads can explain. */
    contradictoryPair(cell, settled) {
        const { cells } = this;
        const isLegalFinalState = ({ state }) => cells.isLegalFinalState(cell, state);
        const late = ({ state }) => cells.late(cell, state);
        for (const [at, one] of settled.entries()) {
            const other = settled
                .slice(at + 1)
                .filter(({ state }) => state !== one.state)
                .find((two) => !isLegalFinalState(one) || !isLegalFinalState(two) || !(late(one) || late(two)));
            if (other !== undefined)
                return [one, other];
        }
        return undefined;
    }
}
const makeStats = (cells, findings) => ({
    attempted: cells.attempted,
    acknowledged: cells.acknowledged,
    reads: cells.reads.length,
    ...findings.counts(),
});
export default {
    summary: 'once writes stop, replicas agree on a state that includes every acknowledged update',
    check: eventualChecker,
    configurable: defineOptions({
        'grace-ms': {
            type: 'integer',
            summary: 'time for replicas to converge after the last update and fault',
            unit: 'ms',
            min: 0,
            max: 86400000,
            default: 0,
        },
        order: {
            type: 'choice',
            summary: 'order in which replicas may apply updates: that of real time, or any',
            choices: ['realtime', 'any'],
            default: 'realtime',
        },
    }, ({ 'grace-ms': graceMs, order }) => createEventualChecker({ graceMs, order })),
};
/**
 * Measures a lower bound on the convergence time. It runs from quiescence until the last stale read began, where stale means
 * different from the final state.
 */
export const measureConvergence = (cells, agreeing, quiescentFrom) => {
    const { time } = cells.history.columns;
    if (!cells.history.timed || agreeing.size === 0)
        return {};
    const byKey = new Map();
    cells.reads.forEach(({ start, key }, read) => {
        if (start <= quiescentFrom || !agreeing.has(key))
            return;
        appendTo(byKey, key, read);
    });
    const from = quiescentFrom < 0 ? 0 : time[quiescentFrom];
    let until = from;
    for (const [key, reads] of byKey) {
        cells.visit(key, agreeing.get(key));
        for (const read of reads) {
            const at = time[cells.reads[read].start];
            if (at > until && cells.differs(key, read))
                until = at;
        }
    }
    return { convergenceMs: roundToThousandths((until - from) / 1e6) };
};
