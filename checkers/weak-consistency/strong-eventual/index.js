import { canonical } from '../../core/model.ts';
import { definePerKeyChecker, makeVerdict } from '../../shared/define-checker.ts';
import { explainMissingQuiescence, findFinalReads, findQuiescence, } from '../../shared/quiescence.ts';
import { AnomalyFormatter } from './anomalies.ts';
import { findWrongObservations } from './observations.ts';
import { ReplicaHistory } from './replicas.ts';
import { findTimestampReversals } from './timestamps.ts';
export const createStrongEventualChecker = ({ crdt, timestampOrder = 'session', }) => definePerKeyChecker('strong-eventual', (history, meter) => {
    const replicas = new ReplicaHistory(history, meter, crdt);
    const formatter = new AnomalyFormatter(replicas);
    const divergent = findDivergences(replicas, meter, crdt?.canonical ?? canonical);
    const phantom = replicas.snapshots.filter((read) => replicas.phantomOf(read) !== undefined);
    const { wrong, judged } = findWrongStates(replicas, meter, crdt);
    const reversals = findTimestampReversals(replicas, meter, crdt, timestampOrder);
    const undelivered = explainMissingQuiescence(history) === undefined ? findUndelivered(replicas, meter) : [];
    const stats = {
        updates: replicas.updates,
        reads: replicas.snapshots.length,
        divergent: divergent.length,
        phantom: phantom.length,
        undelivered: undelivered.length,
        wrongState: wrong.length,
        ...(crdt === undefined ? {} : { judgedStates: judged, reversedTimestamps: reversals.length }),
    };
    return makeVerdict([
        formatter.formatDivergence(divergent),
        formatter.formatPhantom(phantom),
        crdt === undefined ? undefined : formatter.formatWrongState(wrong, crdt),
        formatter.formatReversal(reversals),
        formatter.formatObservation(findWrongObservations(replicas, meter, crdt, timestampOrder)),
        formatter.formatUndelivered(undelivered),
    ], [], stats, replicas.snapshots.length === 0 ? 'nothing was ever read' : undefined);
});
export const strongEventualChecker = createStrongEventualChecker({});
/** Finds reads whose state differs from the first read with the same updates. Returns [first read, differing read] pairs. */
const findDivergences = ({ snapshots }, meter, asText) => {
    const first = new Map();
    const found = [];
    for (const read of snapshots) {
        meter.poll();
        const state = asText(read.state);
        const known = first.get(read.version);
        if (known === undefined)
            first.set(read.version, { read, state });
        else if (known.state !== state)
            found.push([known.read, read]);
        meter.bytes += read.version.length + state.length;
    }
    return found;
};
const findWrongStates = (replicas, meter, crdt) => {
    if (crdt === undefined)
        return { wrong: [], judged: 0 };
    let judged = 0;
    const wrong = replicas.snapshots.filter((read) => {
        meter.poll();
        const updates = replicas.knownUpdates(read);
        if (updates === undefined)
            return false;
        judged++;
        return !crdt.expected(updates).allows(read.state);
    });
    return { wrong, judged };
};
/** Finds acknowledged updates that a replica's final reads lack. Returns [update, read] pairs. */
const findUndelivered = (replicas, meter) => {
    const { history, snapshots } = replicas;
    const rest = findQuiescence(history);
    const acknowledged = replicas.acknowledged();
    const found = [];
    const sites = findFinalReads(history, snapshots, ({ start }) => start > rest);
    for (const { last } of [...sites.values()].flat()) {
        const reads = last.map((at) => snapshots[at]);
        if (reads.some(({ ids }) => ids === undefined))
            continue;
        const named = new Set(reads.flatMap(({ ids }) => [...ids]));
        for (const id of acknowledged) {
            meter.step();
            if (!named.has(id))
                found.push([replicas.startOf(id), reads.at(-1)]);
        }
    }
    return found;
};
export default {
    summary: 'replicas that have received the same updates have the same state',
    check: strongEventualChecker,
};
