/** Links each micro-operation to the previous one of the same transaction and key, and marks intermediate writes. */
import { NONE } from '../../core/history/typed-arrays.ts';
import { READ } from './columns.ts';
/** Links the micro-operations of each transaction by key. O(micro-operations + keys) */
export const linkMicroOperationsByKey = ({ size, first, end, kind, key, owner, keys, }) => {
    const previous = new Int32Array(owner.length).fill(NONE);
    const intermediate = new Uint8Array(owner.length);
    const last = new Int32Array(keys).fill(NONE);
    const lastWrite = new Int32Array(keys).fill(NONE);
    for (let txn = 0; txn < size; txn++) {
        const from = first[txn];
        for (let at = from; at < end[txn]; at++) {
            const keyNumber = key[at];
            // The range check ignores entries left by other transactions, so `last` and `lastWrite` need no reset.
            const before = last[keyNumber];
            if (before >= from && before < at)
                previous[at] = before;
            last[keyNumber] = at;
            if (kind[at] === READ)
                continue;
            const write = lastWrite[keyNumber];
            if (write >= from && write < at)
                intermediate[write] = 1;
            lastWrite[keyNumber] = at;
        }
    }
    return { previous, intermediate };
};
