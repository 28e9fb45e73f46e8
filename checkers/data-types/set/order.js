import { appendTo } from '../../core/maps.ts';
import { show } from '../../core/model.ts';
import { makeAnomaly } from '../../shared/format.ts';
import { NEVER } from './element-fates.ts';
export const orderRules = [
    'read-your-writes',
    'monotonic-reads',
    'monotonic-writes',
    'writes-follow-reads',
    'long-fork',
    'causal-reverse',
];
/** Returns the first violation of any of the given rules, or undefined if all hold. */
export const findOrderViolation = (history, fates, rules, meter) => {
    if (rules.length === 0)
        return undefined;
    const order = new ReadOrder(history, fates, rules, meter);
    const fork = rules.includes('long-fork') ? order.findFork() : undefined;
    // Report a long fork only if no other rule is violated, because the other proofs are easier to read.
    return order.findRuleViolation() ?? fork;
};
class ReadOrder {
    history;
    fates;
    rules;
    meter;
    /** For each element, the last read passed to `mark` that contains it. This makes membership tests O(1). */
    lastReadWith;
    /** For each element, the last acknowledged add and the last read that its process made before adding it. */
    previousAdd;
    readBeforeAdd;
    /** For each read: how many acknowledged adds its process had made before, and the process's previous read. */
    before = new Map();
    /** The acknowledged adds of each process, in program order. */
    addsByProcess = new Map();
    /** The acknowledged elements, in the order of their acknowledgements. */
    acknowledged;
    /** True once we know that the reads are totally ordered by inclusion. A subset test then only has to compare sizes. */
    isChain = false;
    constructor(history, fates, rules, meter) {
        this.history = history;
        this.fates = fates;
        this.rules = rules;
        this.meter = meter;
        const { elements, added, acked, reads } = fates;
        this.lastReadWith = new Array(elements.length).fill(undefined);
        this.readBeforeAdd = new Array(elements.length).fill(undefined);
        this.previousAdd = new Int32Array(elements.length).fill(NEVER);
        const attempted = [...elements.keys()].filter((element) => added[element] >= 0);
        this.acknowledged = attempted
            .filter((element) => acked[element] >= 0)
            .sort((a, b) => acked[a] - acked[b]);
        const getStart = (step) => typeof step === 'number' ? added[step] : step.start;
        const lastReads = new Map();
        for (const step of [...attempted, ...reads].sort((a, b) => getStart(a) - getStart(b))) {
            const process = this.processAt(getStart(step));
            const adds = this.addsByProcess.get(process) ?? [];
            if (typeof step === 'number') {
                this.previousAdd[step] = adds.at(-1) ?? NEVER;
                this.readBeforeAdd[step] = lastReads.get(process);
                if (acked[step] >= 0)
                    appendTo(this.addsByProcess, process, step);
            }
            else {
                this.before.set(step, { adds: adds.length, read: lastReads.get(process) });
                lastReads.set(process, step);
            }
        }
    }
    /**
     * Finds a long fork: two reads of which neither is a subset of the other, such as {1, 2} and {1, 3}. It sorts the reads by
     * size and compares neighbours. If each read is a subset of the next, there is no fork.
     */
    findFork() {
        const bySize = this.fates.reads.toSorted((a, b) => a.elements.length - b.elements.length);
        for (let at = 1; at < bySize.length; at++) {
            const [smaller, larger] = [bySize[at - 1], bySize[at]];
            this.mark(larger);
            const missing = this.findMissing(larger, smaller.elements);
            if (missing === undefined)
                continue;
            this.mark(smaller);
            const other = this.findMissing(smaller, larger.elements);
            const why = `holds ${this.name(other)}, and ${this.describe(smaller)} shows the opposite`;
            return this.report('long-fork', larger, missing, why, [
                smaller.start,
                this.getAddPosition(other),
            ]);
        }
        this.isChain = true;
        return undefined;
    }
    /** Finds a read that lacks an element required by a rule other than `long-fork`. */
    findRuleViolation() {
        const checks = {
            'read-your-writes': this.checkOwnAdds,
            'monotonic-reads': this.checkPreviousRead,
            'monotonic-writes': this.checkEarlierAdds,
            'writes-follow-reads': this.checkReadsBeforeAdds,
            'causal-reverse': this.checkAcknowledgedAdds,
        };
        const chosen = this.rules.flatMap((rule) => (rule === 'long-fork' ? [] : [checks[rule]]));
        for (const read of this.fates.reads) {
            this.mark(read);
            for (const check of chosen) {
                const anomaly = check.call(this, read);
                if (anomaly !== undefined)
                    return anomaly;
            }
        }
        return undefined;
    }
    checkOwnAdds(read) {
        const own = this.addsByProcess.get(this.processAt(read.start)) ?? [];
        const missing = this.findMissing(read, own.slice(0, this.before.get(read).adds));
        if (missing === undefined)
            return undefined;
        return this.report('read-your-writes', read, missing, 'follows its own add of that element', []);
    }
    checkPreviousRead(read) {
        const previous = this.before.get(read).read;
        const missing = previous && this.findMissingFromRead(read, previous);
        if (missing === undefined)
            return undefined;
        const why = `follows ${this.describe(previous)}, which held it`;
        return this.report('monotonic-reads', read, missing, why, [previous.start]);
    }
    checkEarlierAdds(read) {
        for (const element of read.elements) {
            const earlier = this.previousAdd[element];
            if (earlier === NEVER || this.lastReadWith[earlier] === read)
                continue;
            const why = `holds ${this.name(element)}, which the same process added later`;
            return this.report('monotonic-writes', read, earlier, why, [this.getAddPosition(element)]);
        }
        return undefined;
    }
    checkReadsBeforeAdds(read) {
        // A subset test can cost the length of a read, so test only the latest relevant read of each process. That is enough
        // because this rule is always checked together with `monotonic-reads`.
        const lastAdds = new Map();
        for (const element of read.elements) {
            const earlier = this.readBeforeAdd[element];
            if (earlier === undefined || this.isKnownToHold(read, earlier))
                continue;
            const process = this.processAt(earlier.start);
            const last = lastAdds.get(process);
            if (last === undefined || this.getAddPosition(last) < this.getAddPosition(element))
                lastAdds.set(process, element);
        }
        for (const element of lastAdds.values()) {
            const earlier = this.readBeforeAdd[element];
            const missing = this.findMissingFromRead(read, earlier);
            if (missing === undefined)
                continue;
            const why = `holds ${this.name(element)}, whose process had read ${this.name(missing)} before it added that`;
            const proof = [earlier.start, this.getAddPosition(element)];
            return this.report('writes-follow-reads', read, missing, why, proof);
        }
        return undefined;
    }
    checkAcknowledgedAdds(read) {
        let latest = read.elements[0];
        if (latest === undefined)
            return undefined;
        for (const element of read.elements)
            if (this.getAddPosition(element) > this.getAddPosition(latest))
                latest = element;
        for (const element of this.acknowledged) {
            if (this.fates.acked[element] > this.getAddPosition(latest))
                break;
            if (this.lastReadWith[element] === read)
                continue;
            const why = `holds ${this.name(latest)}, whose add began after ${this.name(element)} was acknowledged`;
            return this.report('causal-reverse', read, element, why, [this.getAddPosition(latest)]);
        }
        return undefined;
    }
    mark(read) {
        this.meter.poll();
        for (const element of read.elements)
            this.lastReadWith[element] = read;
    }
    /** Returns the first of `elements` that `read` lacks. Call `mark(read)` first. */
    findMissing(read, elements) {
        for (const element of elements)
            if (this.lastReadWith[element] !== read)
                return element;
        return undefined;
    }
    findMissingFromRead(read, other) {
        return this.isKnownToHold(read, other) ? undefined : this.findMissing(read, other.elements);
    }
    isKnownToHold(read, other) {
        return this.isChain && other.elements.length <= read.elements.length;
    }
    report(rule, read, missing, why, others) {
        const summary = `${this.describe(read)} lacks ${this.name(missing)}, although it ${why}`;
        // Initial elements have no add in the history, so drop their negative positions.
        const proof = [this.getAddPosition(missing), read.start, ...others].filter((position) => position >= 0);
        return makeAnomaly(this.history, rule, summary, proof);
    }
    describe({ start }) {
        return `the read that process ${this.processAt(start)} began at ${this.history.moment(start)}`;
    }
    name(element) {
        return show(this.fates.elements[element]);
    }
    getAddPosition(element) {
        return this.fates.added[element];
    }
    processAt(position) {
        return this.history.columns.process[position];
    }
}
