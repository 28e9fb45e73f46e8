/**
 * Splits a register history with unique values into blocks. A block is a write, the reads of its value, the compare-and-set
 * that replaced it, and so on. In a legal order, no other write to the key falls inside a block. Each key's first block
 * starts with the initial value.
 *
 * An operation of unknown outcome counts only if a counted operation observed its value.
 */
import { NONE } from '../../core/history/history.ts';
import { internKey } from '../../core/maps.ts';
import { NEVER } from '../../shared/part.ts';
import { getKeyName } from '../../shared/registers/registers.ts';
import { bucketSort } from '../../shared/sorting.ts';
/** Returns the operation that installed each version, or a message if a value was installed twice. O(n). */
export const findProducers = (registers) => {
    const { size, observed, installed, versions } = registers;
    const producer = new Int32Array(versions.size).fill(NONE);
    for (let op = 0; op < size; op++) {
        const version = installed[op];
        if (version === NONE || version === observed[op])
            continue;
        if (version < versions.keys)
            return `the initial value of ${describeKey(registers, op)} is written`;
        if (producer[version] !== NONE)
            return `${String(versions.value(version))} is written more than once to ${describeKey(registers, op)}`;
        producer[version] = op;
    }
    return producer;
};
const describeKey = (registers, op) => {
    const key = getKeyName(registers, registers.key[op]);
    return key === undefined ? 'the register' : `key ${key}`;
};
/** Groups the operations into blocks: a write, the reads of its value, the compare-and-set that replaced it, and so on. O(n). */
export const createBlocks = (registers, producer) => {
    const { size, observed, versions } = registers;
    const { counts, shownBy } = findEffectiveOperations(registers, producer);
    const installed = registers.installed.map((version, op) => version === observed[op] ? NONE : version);
    const heads = [];
    const keys = [];
    const open = (head, ofKey) => {
        keys.push(ofKey);
        return heads.push(head) - 1;
    };
    for (let initial = 0; initial < versions.keys; initial++)
        open(NONE, initial);
    const blockOf = new Int32Array(versions.size).fill(NONE);
    for (let initial = 0; initial < versions.keys; initial++)
        blockOf[initial] = initial;
    // Follows a chain of compare-and-sets back to its write, and assigns the whole chain to that write's block.
    const resolve = (version) => {
        const walked = [];
        let at = version;
        while (blockOf[at] === NONE) {
            blockOf[at] = VISITING;
            walked.push(at);
            const from = producer[at] === NONE ? NONE : observed[producer[at]];
            if (from === NONE)
                break;
            at = from;
        }
        // Compare-and-sets that each expect another's value form a cycle, which becomes a block without a head.
        const known = blockOf[at];
        const block = known >= 0 ? known : open(producer[at], versions.key(at));
        for (const one of walked)
            blockOf[one] = block;
        return block;
    };
    const block = new Int32Array(size).fill(NONE);
    for (let op = 0; op < size; op++) {
        const version = installed[op] === NONE ? observed[op] : installed[op];
        if (counts[op] === 1 && version !== NONE)
            block[op] = resolve(version);
    }
    return {
        registers,
        counts,
        shownBy,
        installed,
        producer,
        block,
        key: Int32Array.from(keys),
        size: heads.length,
        keys: versions.keys,
        head: findHeads(heads, observed),
        chains: createChains(registers.process, counts),
    };
};
const VISITING = -2;
/** Returns the write that starts each block. A block that starts with a compare-and-set is a cycle, and gets NONE. */
const findHeads = (heads, observed) => Int32Array.from(heads, (op) => (op !== NONE && observed[op] === NONE ? op : NONE));
const findEffectiveOperations = ({ size, end, observed }, producer) => {
    const counts = new Uint8Array(size);
    const shownBy = new Int32Array(size).fill(NONE);
    for (let op = 0; op < size; op++) {
        if (end[op] === NEVER)
            continue;
        counts[op] = 1;
        for (let at = op; observed[at] !== NONE;) {
            const source = producer[observed[at]];
            if (source === NONE || end[source] !== NEVER || counts[source] === 1)
                break;
            counts[source] = 1;
            shownBy[source] = at;
            at = source;
        }
    }
    return { counts, shownBy };
};
const createChains = (process, counts) => {
    const chains = new Map();
    const of = process.map((one, op) => {
        if (counts[op] === 0)
            return NONE;
        return internKey(chains, one);
    });
    const { offset, items } = bucketSort(of, chains.size);
    const place = new Int32Array(process.length);
    items.forEach((op, at) => {
        place[op] = at - offset[of[op]];
    });
    return { size: chains.size, offset, op: items, of, place };
};
