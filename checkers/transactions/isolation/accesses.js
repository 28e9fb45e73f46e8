/** The read and write sets of each transaction, for checkers of workloads with a fixed transaction shape. */
import { FAIL, OK } from '../../core/history/history.ts';
import { READ } from './columns.ts';
import { formatKey, operation } from './describe.ts';
/** Yields the read set and write set of every transaction, in invocation order. */
export function* listReadWriteSets(transactions) {
    const { size, first, end, kind, key, outcome } = transactions;
    for (let txn = 0; txn < size; txn++) {
        const reads = new Map();
        const writes = new Map();
        for (let at = first[txn]; at < end[txn]; at++)
            if (kind[at] !== READ)
                writes.set(key[at], at);
            else if (outcome[txn] === OK && !writes.has(key[at]) && !reads.has(key[at]))
                reads.set(key[at], at);
        yield { one: txn, reads, writes };
    }
}
/**
 * Returns 'no read completed' if no committed transaction has a read, because the check then proves nothing.
 * O(micro-operations)
 */
export const vacuousReason = ({ size, first, end, kind, outcome, }) => {
    for (let txn = 0; txn < size; txn++)
        if (outcome[txn] === OK && kind.subarray(first[txn], end[txn]).includes(READ))
            return undefined;
    return 'no read completed';
};
/** Finds the writer of each key, and notes any key that has two writers. O(micro-operations) */
export const findSingleWriters = (transactions) => {
    const writer = new Map();
    let unknownReason;
    for (const { one: txn, writes } of listReadWriteSets(transactions)) {
        if (transactions.outcome[txn] === FAIL)
            continue;
        for (const key of writes.keys()) {
            const other = writer.get(key);
            if (other !== undefined)
                unknownReason ??=
                    `${operation(transactions, other)} and ${operation(transactions, txn)} both write ` +
                        `${formatKey(transactions, key)}: expected every key once at most`;
            writer.set(key, txn);
        }
    }
    return { writer, unknownReason };
};
