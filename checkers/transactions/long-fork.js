import { appendTo } from '../core/maps.ts';
import { defineChecker, makeVerdict } from '../shared/define-checker.ts';
import { findSingleWriters, listReadWriteSets } from './isolation/accesses.ts';
import { buildTransactionColumns, NULL_CODE } from './isolation/columns.ts';
import { formatKey, operation, toInvocationIndexes } from './isolation/describe.ts';
const MAX_REPORTED = 10;
const groupReadsByKeys = (transactions, meter) => {
    const groups = new Map();
    for (const { one, reads, writes } of listReadWriteSets(transactions)) {
        meter.step();
        if (writes.size > 0 || reads.size < 2)
            continue;
        const keys = [...reads.keys()].sort((a, b) => a - b);
        const seen = keys.filter((key) => transactions.value[reads.get(key)] !== NULL_CODE);
        const name = keys.join();
        appendTo(groups, name, { one, keys, seen: new Set(seen) });
    }
    return groups;
};
/**
 * Finds long forks among reads of the same keys. After sorting by the number of writes seen, each read must see every write
 * that the previous read saw.
 */
const findForks = (reads) => {
    const bySize = reads.toSorted((a, b) => a.seen.size - b.seen.size);
    return bySize.slice(1).flatMap((other, index) => {
        const one = bySize[index];
        return [...one.seen].every((key) => other.seen.has(key)) ? [] : [[one, other]];
    });
};
const describeFork = (transactions, writer, [one, other]) => {
    const keySeenOnlyBy = (a, b) => a.keys.find((key) => a.seen.has(key) && !b.seen.has(key));
    const keys = [keySeenOnlyBy(one, other), keySeenOnlyBy(other, one)];
    const [first, second] = keys.map((key) => formatKey(transactions, key));
    const wrote = keys.flatMap((key) => writer.get(key) ?? []);
    return {
        type: 'long-fork',
        summary: `${operation(transactions, one.one)} saw ${first} written and ${second} not, ` +
            `${operation(transactions, other.one)} saw ${second} written and ${first} not: no order of the two writes explains both`,
        ops: toInvocationIndexes(transactions, [one.one, other.one, ...wrote]),
    };
};
export const longForkChecker = defineChecker('long-fork', (history, meter) => {
    const transactions = buildTransactionColumns(history, 'rw-register');
    const { writer, unknownReason } = findSingleWriters(transactions);
    const groups = groupReadsByKeys(transactions, meter);
    const forks = unknownReason === undefined ? [...groups.values()].flatMap(findForks) : [];
    const anomalies = forks
        .slice(0, MAX_REPORTED)
        .map((fork) => describeFork(transactions, writer, fork));
    const sizes = [...groups.values()].map((group) => group.length);
    const stats = { reads: sizes.reduce((sum, size) => sum + size, 0), forks: forks.length };
    const compared = sizes.some((size) => size > 1);
    return makeVerdict(anomalies, [unknownReason], stats, compared ? undefined : 'no two reads of the same keys completed');
});
export default {
    summary: 'all reads of several keys see the writes in the same order',
    check: longForkChecker,
};
