/**
 * Groups the operations on one key into clusters. A cluster is a write together with the reads that returned its value
 * (Gibbons and Korach, 1997). A successful compare-and-set counts as a write, and the initial value as a write that precedes
 * all others. An indeterminate write counts only if its value was read.
 */
import { NONE } from '../../core/history/history.ts';
import { appendTo } from '../../core/maps.ts';
import { NEVER } from '../../shared/part.ts';
export const createWriteClusters = (registers, producer) => {
    const byKey = new Map();
    for (let op = 0; op < registers.size; op++) {
        appendTo(byKey, registers.key[op], op);
    }
    return [...byKey].map(([key, ops]) => createWriteCluster(registers, producer, key, ops));
};
/** Builds the clusters of one key from `ops`, which must be in invocation order. */
export const createWriteCluster = (registers, producer, key, ops) => {
    const { observed, end, start } = registers;
    const readers = ops.filter((op) => !isWrite(registers, op) && observed[op] !== NONE);
    const seen = new Set(readers.map((op) => observed[op]));
    const kept = ops.filter((op) => isWrite(registers, op) && (end[op] !== NEVER || seen.has(registers.installed[op])));
    const numberOf = new Map(kept.map((op, at) => [op, at + 1]));
    const op = Int32Array.from([NONE, ...kept]);
    const done = Int32Array.from(op, (one) => (one === NONE ? -1 : end[one]));
    const source = Int32Array.from(readers, (one) => numberOf.get(producer[observed[one]]) ?? 0);
    readers.forEach((one, at) => {
        const write = source[at];
        done[write] = Math.min(done[write], end[one]);
    });
    return {
        key,
        writes: op.length,
        op,
        done,
        reads: readers.length,
        source,
        begun: Int32Array.from(op, (one) => (one === NONE ? -1 : start[one])),
        readInvoked: Int32Array.from(readers, (one) => start[one]),
        reader: Int32Array.from(readers),
    };
};
/** Whether the operation is a write, or a compare-and-set that changed the value. */
export const isWrite = ({ observed, installed }, op) => installed[op] !== NONE && installed[op] !== observed[op];
