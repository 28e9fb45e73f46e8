import { INVOKE, NONE } from '../../core/history/history.ts';
import { checkLimits } from '../../shared/limits.ts';
import { NEVER } from '../../shared/part.ts';
import { binarySearch } from '../../shared/sorting.ts';
/** Loops check the limits whenever these bits of their counter are zero. */
export const POLL_MASK = 0xffff;
/** Indexes who wrote, read and replaced each register value, for keys whose written values are unique. */
export class VersionChains {
    registers;
    limits;
    /** For each version (a key's value), the operation that installed it, or NONE. */
    producer;
    /** For each version, the compare-and-set that replaced it, or NONE. */
    consumer;
    /** For each version, the earliest completion (or NEVER) and the latest invocation (or NONE) among its readers. */
    firstEnd;
    lastStart;
    /** Maps each indeterminate operation that is known to have taken effect to an operation that observed its value. */
    happened = new Map();
    /** For each key, 1 if a value was installed twice or the initial value was written again. */
    repeats;
    /** For each key, 1 as long as its values are unique and no contradiction has been found. */
    open;
    contradictions = new Map();
    /** Builds the index, and records the contradictions that it finds on the way. O(operations). @throws OutOfLimits */
    constructor(registers, limits) {
        this.registers = registers;
        this.limits = limits;
        const { versions } = registers;
        const column = () => new Int32Array(versions.size).fill(NONE);
        this.producer = column();
        this.consumer = column();
        this.firstEnd = column().fill(NEVER);
        this.lastStart = column();
        this.repeats = new Uint8Array(versions.keys);
        this.findProducers();
        this.open = this.repeats.map((repeats) => 1 - repeats);
        this.linkObservers();
    }
    get bytes() {
        const { size, versions } = this.registers;
        return size * 16 + versions.bytes + this.producer.byteLength * 4 + this.happened.size * 48;
    }
    /** Whether the values of a key do not repeat and no contradiction was found so far. */
    isOpen(key) {
        return this.open[key] === 1;
    }
    /** Whether an operation certainly took effect: it completed, or another operation observed its value. */
    counts(op) {
        return this.registers.end[op] !== NEVER || this.happened.has(op);
    }
    /** The operation that installed a version and took effect, or NONE. */
    installer(version) {
        const op = this.producer[version];
        return op !== NONE && this.counts(op) ? op : NONE;
    }
    /**
     * Records a contradiction, unless the key already has one or its values repeat.
     *
     * @param positions an invocation or completion of each operation involved; NONE stands for the initial value
     */
    contradict(key, positions) {
        if (!this.isOpen(key))
            return;
        this.open[key] = 0;
        const ops = positions.filter((at) => at !== NONE).map((at) => this.operationAt(at));
        this.contradictions.set(key, { key, ops: [...new Set(ops)] });
    }
    operationAt(position) {
        const { history, start } = this.registers;
        const { type, partner } = history.columns;
        const invocation = type[position] === INVOKE ? position : partner[position];
        return binarySearch(0, start.length, (op) => start[op] >= invocation);
    }
    poll(bytes = 0) {
        checkLimits(this.limits, this.bytes + bytes);
    }
    findProducers() {
        const { size, observed, installed, versions } = this.registers;
        const { producer, repeats } = this;
        for (let op = 0; op < size; op++) {
            if ((op & POLL_MASK) === 0)
                this.poll();
            const version = installed[op];
            // A compare-and-set of a value to itself is a read.
            if (version === NONE || version === observed[op])
                continue;
            if (version < versions.keys || producer[version] !== NONE)
                repeats[versions.key(version)] = 1;
            producer[version] = op;
        }
    }
    linkObservers() {
        const { producer, firstEnd, lastStart } = this;
        const { size, start, end, observed, installed } = this.registers;
        for (let op = 0; op < size; op++) {
            if ((op & POLL_MASK) === 0)
                this.poll();
            const version = observed[op];
            if (version === NONE || end[op] === NEVER)
                continue;
            const cause = producer[version];
            if (cause === NONE || end[cause] === NEVER)
                this.markObservedWrites(op);
            if (installed[op] !== NONE && installed[op] !== version) {
                this.recordConsumer(op);
                continue;
            }
            if (end[op] < firstEnd[version])
                firstEnd[version] = end[op];
            // Operations come in the order of their invocations.
            lastStart[version] = start[op];
        }
    }
    /**
     * Marks the indeterminate write that `observer` saw as having taken effect. If that is a compare-and-set, repeats for the
     * value that it expected.
     */
    markObservedWrites(observer) {
        const { start, end, observed, versions } = this.registers;
        for (let op = observer; observed[op] !== NONE;) {
            const version = observed[op];
            const cause = this.producer[version];
            if (cause === NONE && version >= versions.keys)
                this.contradict(versions.key(version), [start[op]]);
            if (cause === NONE || end[cause] !== NEVER || this.happened.has(cause))
                return;
            this.happened.set(cause, op);
            if (observed[cause] !== NONE)
                this.recordConsumer(cause);
            op = cause;
        }
    }
    recordConsumer(op) {
        const { observed, start, versions } = this.registers;
        const version = observed[op];
        const previous = this.consumer[version];
        if (previous !== NONE)
            this.contradict(versions.key(version), [start[previous], start[op]]);
        this.consumer[version] = op;
    }
}
