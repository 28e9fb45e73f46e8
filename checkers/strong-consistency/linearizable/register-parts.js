/** Converts the columns of a register history into search problems, one per key. Identical operations are parsed only once. */
import { NONE } from '../../core/history/history.ts';
import { internKey } from '../../core/maps.ts';
import { NEVER, readOperation } from '../../shared/part.ts';
import { getKeyName } from '../../shared/registers/registers.ts';
import { bucketSort } from '../../shared/sorting.ts';
/** Collects the operations of each key in `wanted`. O(events). */
export const groupByKey = (registers, wanted) => {
    const { history, key, end, versions } = registers;
    const { offset, items } = bucketSort(key, versions.keys);
    // These map the position of a completion to its operation's key, and to its index among that key's operations.
    const keyAt = new Int32Array(history.length).fill(NONE);
    const numberAt = new Int32Array(history.length);
    items.forEach((op, at) => {
        if (end[op] === NEVER)
            return;
        keyAt[end[op]] = key[op];
        numberAt[end[op]] = at - offset[key[op]];
    });
    const ends = bucketSort(keyAt, versions.keys);
    return [...wanted].map((one) => ({
        key: one,
        ops: items.subarray(offset[one], offset[one + 1]),
        returns: ends.items
            .subarray(ends.offset[one], ends.offset[one + 1])
            .map((position) => numberAt[position]),
    }));
};
export const buildKeyPart = (registers, model, { key, ops, returns }) => {
    const { start, end } = registers;
    const all = classifyVersions(registers, model, ops);
    const part = {
        key: getKeyName(registers, key),
        ops: Array.from(all.of, (cls) => all.ops[cls]),
        start: ops.map((op) => start[op]),
        end: ops.map((op) => end[op]),
        returns,
    };
    return { part, classes: all };
};
const classifyVersions = ({ history, start, observed, installed, differs, versions }, model, numbers) => {
    const of = new Int32Array(numbers.length);
    const ops = [];
    const ids = new Map();
    const width = versions.size + 1;
    numbers.forEach((op, number) => {
        const other = differs.get(op);
        const id = other === undefined ? (observed[op] + 1) * width + installed[op] + 1 : -1 - other;
        const cls = internKey(ids, id);
        if (cls === ops.length)
            ops.push(readOperation(history, model, start[op]));
        of[number] = cls;
    });
    const pure = Uint8Array.from(ops, (op) => (model.pure(op) ? 1 : 0));
    return { of, ops, pure, overwriting: undefined };
};
