/** Finds changes that a watch failed to report, although an acknowledgement or another watch proves that they happened. */
import { NONE } from '../../core/history/history.ts';
import { formatChange, } from './events.ts';
/**
 * Finds committed changes that a watch skipped: their revision lies within the range of a call, but the call did not report
 * them. O(reported changes · log transactions).
 */
export const findMissingChanges = ({ watches, writes }, meter) => {
    const sources = [...writes, ...watches.flatMap(listReportedTransactions)].sort((a, b) => a.revision - b.revision || a.start - b.start);
    meter.hold(sources.length * 80);
    return watches.flatMap((call) => {
        const reported = new Map();
        for (const { revision, changes = [] } of call.notices) {
            const names = reported.get(revision) ?? new Set();
            for (const change of changes)
                names.add(formatChange(change));
            reported.set(revision, names);
        }
        const missing = [];
        for (let at = findFirstAtRevision(sources, call.from); at < sources.length; at++) {
            meter.step();
            const source = sources[at];
            if (source.revision > call.to)
                break;
            const names = reported.get(source.revision);
            for (const change of source.changes)
                if (!names?.has(formatChange(change)))
                    missing.push({ change, source, call });
        }
        return missing;
    });
};
const listReportedTransactions = ({ notices, start }) => notices.flatMap(({ revision, changes }) => changes === undefined ? [] : [{ revision, changes, start, acked: NONE }]);
/** Returns the index of the first transaction at or after `revision`, by binary search. */
const findFirstAtRevision = (sources, revision) => {
    let [low, high] = [0, sources.length];
    while (low < high) {
        const middle = (low + high) >> 1;
        if (sources[middle].revision < revision)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
};
/**
 * Finds writes that a watch did not report, although it stayed open for `graceMs` after both the acknowledgement and the
 * last fault.
 * @param quiet position of the last fault event, or -1
 */
export const findUndeliveredWrites = (history, { watches, writes }, { quiet, graceMs }) => {
    const { time } = history.columns;
    return findChains(history, watches).flatMap(({ first, last }) => {
        if (first === last || last.isCompacted)
            return [];
        const since = Math.max(quiet, first.end);
        return writes
            .filter(({ revision, acked }) => {
            const opened = Math.max(since, acked);
            const isDue = opened < last.end && time[last.end] - time[opened] >= graceMs * 1e6;
            return isDue && revision >= last.from && revision > last.to;
        })
            .map((source) => ({ source, first, last }));
    });
};
/** Groups successive calls into watches, and returns the first and the last call of each watch. */
const findChains = ({ columns: { process } }, watches) => {
    const open = new Map();
    const chains = [];
    for (const call of watches) {
        const before = open.get(process[call.start]);
        if (call.continues && before !== undefined) {
            before.last = call;
            continue;
        }
        const chain = { first: call, last: call };
        open.set(process[call.start], chain);
        chains.push(chain);
    }
    return chains;
};
