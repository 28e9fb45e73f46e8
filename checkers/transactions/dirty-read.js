import { FAIL } from '../core/history/history.ts';
import { NONE } from '../core/history/typed-arrays.ts';
import { definePerKeyChecker, makeVerdict } from '../shared/define-checker.ts';
import { listReadWriteSets, vacuousReason } from './isolation/accesses.ts';
import { buildTransactionColumns, NULL_CODE } from './isolation/columns.ts';
import { describeDuplicateWrites, formatKey, formatRead, operation, toInvocationIndexes, } from './isolation/describe.ts';
import { asTransactions, isPlainOperation, parseReadRows, unexpectedPlainOperation, } from './isolation/plain.ts';
import { WriterIndex } from './isolation/writers.ts';
const MAX_REPORTED = 10;
/** Converts plain operations to transactions: a write sets every row, and a read returns the value of every row. */
const convertToRowTransactions = (history) => {
    let rows = 1;
    for (const operation of history.operations())
        if (operation.invoke.f === 'read')
            rows = Math.max(rows, parseReadRows(operation)?.length ?? 0);
    const all = Array.from({ length: rows }, (_, row) => row);
    return asTransactions(history, (operation) => {
        const { f, value } = operation.invoke;
        if (f === 'write')
            return all.map((row) => ['w', row, value]);
        if (f !== 'read')
            throw unexpectedPlainOperation(operation, '"read" or "write"');
        return (parseReadRows(operation) ?? []).map((found, row) => ['r', row, found]);
    });
};
/** Maps a read to the transaction that wrote its value, or to NONE if there is no unique writer. */
const makeWriterLookup = ({ key, value, owner }, writers) => {
    const ambiguous = writers.ambiguous();
    return (at) => {
        const write = writers.of(key[at], value[at]);
        return write === NONE || ambiguous[write] === 1 ? NONE : owner[write];
    };
};
/**
 * Finds two rows whose values came from different writers, although both writers wrote both rows. The initial state counts
 * as a writer of every row.
 */
const findInconsistentPair = ({ key, value }, wrote, seen) => {
    const setsBoth = (one, other) => one.writer === NONE ? value[one.at] === NULL_CODE : wrote[one.writer].has(key[other.at]);
    for (const [index, one] of seen.entries()) {
        const other = seen
            .slice(index + 1)
            .find((next) => next.writer !== one.writer && setsBoth(one, next) && setsBoth(next, one));
        if (other !== undefined)
            return [one, other];
    }
    return undefined;
};
const formatRow = (transactions, at) => `${formatKey(transactions, transactions.key[at])} = ${formatRead(transactions, at)}`;
const describeDirtyRead = (transactions, reader, { at, writer }) => ({
    type: 'dirty-read',
    summary: `${operation(transactions, reader)} read ${formatRow(transactions, at)}, ` +
        `which ${operation(transactions, writer)} wrote, and that failed`,
    ops: toInvocationIndexes(transactions, [reader, writer]),
});
const describeInconsistentRead = (transactions, reader, [first, other]) => {
    const setters = [first.writer, other.writer].filter((writer) => writer !== NONE);
    const names = setters.map((writer) => operation(transactions, writer)).join(' and ');
    return {
        type: 'inconsistent-read',
        summary: `${operation(transactions, reader)} read ${formatRow(transactions, first.at)} and ${formatRow(transactions, other.at)}: ` +
            `${names} set both rows${setters.length === 1 ? '' : ', each'}`,
        ops: toInvocationIndexes(transactions, [reader, ...setters]),
    };
};
export const dirtyReadChecker = definePerKeyChecker('dirty-read', (history, meter) => {
    const converted = isPlainOperation(history) ? convertToRowTransactions(history) : history;
    const transactions = buildTransactionColumns(converted, 'rw-register');
    const writers = new WriterIndex(transactions);
    const writer = makeWriterLookup(transactions, writers);
    const dirty = [];
    const mixed = [];
    const wrote = [...listReadWriteSets(transactions)].map(({ writes }) => writes);
    for (const access of listReadWriteSets(transactions)) {
        meter.step();
        const seen = [...access.reads.values()].map((at) => ({ at, writer: writer(at) }));
        const aborted = seen.find((one) => one.writer !== NONE && transactions.outcome[one.writer] === FAIL);
        if (aborted !== undefined)
            dirty.push(() => describeDirtyRead(transactions, access.one, aborted));
        const pair = findInconsistentPair(transactions, wrote, seen);
        if (pair !== undefined)
            mixed.push(() => describeInconsistentRead(transactions, access.one, pair));
    }
    const stats = {
        transactions: transactions.size,
        'dirty-read': dirty.length,
        'inconsistent-read': mixed.length,
    };
    const shown = [...dirty.slice(0, MAX_REPORTED), ...mixed.slice(0, MAX_REPORTED)].map((one) => one());
    const unknownReason = describeDuplicateWrites(transactions, writers, 'write');
    return makeVerdict(shown, [unknownReason], stats, vacuousReason(transactions));
});
export default {
    summary: 'no read shows an aborted transaction, or half a transaction',
    check: dirtyReadChecker,
};
