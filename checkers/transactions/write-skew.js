import { defineChecker, makeVerdict } from '../shared/define-checker.ts';
import { findSingleWriters, listReadWriteSets, vacuousReason, } from './isolation/accesses.ts';
import { buildTransactionColumns, NULL_CODE } from './isolation/columns.ts';
import { formatKey, operation, toInvocationIndexes } from './isolation/describe.ts';
const MAX_REPORTED = 10;
const findSkews = ({ value }, writer, all) => {
    const readsNil = ({ reads }, key) => reads.has(key) && value[reads.get(key)] === NULL_CODE;
    const skews = [];
    for (const one of all)
        for (const read of one.reads.keys()) {
            const other = all[writer.get(read) ?? one.one];
            if (other.one <= one.one || !readsNil(one, read))
                continue;
            const written = [...one.writes.keys()].find((key) => readsNil(other, key));
            if (written !== undefined)
                skews.push({ one, other, written, read });
        }
    return skews;
};
const describeSkew = (transactions, { one, other, written, read }) => {
    const [first, second] = [operation(transactions, one.one), operation(transactions, other.one)];
    const [x, y] = [formatKey(transactions, written), formatKey(transactions, read)];
    const edge = (from, to, why) => {
        const [a, b] = [from, to].map((access) => toInvocationIndexes(transactions, [access.one])[0]);
        return { from: a, to: b, relation: 'rw', why };
    };
    return {
        type: 'write-skew',
        summary: `${first} read ${y} before ${second} wrote it, and ${second} read ${x} before ${first} wrote it: ` +
            'each must come before the other one',
        ops: toInvocationIndexes(transactions, [one.one, other.one]),
        edges: [
            edge(one, other, `${first} read ${y} = nil and did not see what ${second} wrote`),
            edge(other, one, `${second} read ${x} = nil and did not see what ${first} wrote`),
        ],
    };
};
export const writeSkewChecker = defineChecker('write-skew', (history, meter) => {
    const transactions = buildTransactionColumns(history, 'rw-register');
    const { writer, unknownReason } = findSingleWriters(transactions);
    const all = [...listReadWriteSets(transactions)];
    meter.poll();
    const skews = unknownReason === undefined ? findSkews(transactions, writer, all) : [];
    const stats = { transactions: transactions.size, 'write-skew': skews.length };
    const shown = skews.slice(0, MAX_REPORTED).map((skew) => describeSkew(transactions, skew));
    return makeVerdict(shown, [unknownReason], stats, vacuousReason(transactions));
});
export default {
    summary: 'no write skew between pairs of transactions',
    check: writeSkewChecker,
};
