import { show } from '../../core/model.ts';
import { abbreviateList, makeAnomaly, pluralize } from '../../shared/format.ts';
import { NEVER } from './element-fates.ts';
export class AnomalyFormatter {
    history;
    fates;
    groups;
    constructor(history, fates, groups) {
        this.history = history;
        this.fates = fates;
        this.groups = groups;
    }
    formatLost() {
        const { lost } = this.groups;
        if (lost.length === 0)
            return undefined;
        const [example] = lost;
        const { start } = this.fates.reads[this.fates.missing[example]];
        const [first, last] = this.formatTimeRange(lost);
        const acknowledged = lost.every((element) => this.fates.acked[element] >= 0);
        const what = acknowledged
            ? `${lost.length} of ${this.groups.acked} acknowledged adds ${isOrAre(lost)} lost`
            : `${pluralize(lost.length, 'element')} that had been there ${isOrAre(lost)} lost`;
        const when = lost.length === 1 ? `at ${first}` : `from ${first} to ${last}`;
        const summary = `${what}: ${formatElements(this.fates, lost)}, ${acknowledged ? 'acknowledged' : 'there'} ${when}; ` +
            `${this.name(example)} is missing from the read that ${this.process(start)} began ` +
            `at ${this.time(start)}, and no read from then on holds it`;
        return this.anomaly('lost', summary, lost, [...this.proveExistence(example), start]);
    }
    formatDivergence(gaps) {
        const [gap] = gaps;
        if (gap === undefined)
            return undefined;
        const { divergent, acked } = this.groups;
        const [example] = gap.elements;
        const { start } = this.fates.reads[gap.read];
        const sites = gaps.map(({ site, elements }) => `${site} lacks ${elements.length} (${formatElements(this.fates, elements)})`);
        const summary = `${divergent.length} of ${acked} acknowledged adds ${isOrAre(divergent)} missing from some replicas ` +
            `in the end: ${abbreviateList(sites)}; ${this.name(example)}, acknowledged at ` +
            `${this.time(this.fates.acked[example])}, ` +
            `is missing from the last read of ${gap.site}, begun at ${this.time(start)}`;
        return this.anomaly('divergence', summary, divergent, [this.fates.ackedAdd[example], start]);
    }
    formatStaleRead() {
        const { stale } = this.groups;
        if (stale.length === 0)
            return undefined;
        const [example] = stale;
        const { start } = this.fates.reads[this.fates.missing[example]];
        const summary = `${pluralize(stale.length, 'element')} already there when a read without ${stale.length === 1 ? 'it' : 'them'} began: ` +
            `${formatElements(this.fates, stale)}; ${this.name(example)} was there by ` +
            `${this.time(this.findKnownPosition(example))} and is missing from the read that ` +
            `${this.process(start)} began at ${this.time(start)}`;
        return this.anomaly('stale-read', summary, stale, [...this.proveExistence(example), start]);
    }
    formatUnexpected() {
        const { unexpected } = this.groups;
        if (unexpected.length === 0)
            return undefined;
        const [example] = unexpected;
        const read = this.fates.reads[this.fates.unexpected[example]];
        const attempted = this.fates.attempted[example];
        const why = attempted === NEVER
            ? 'nobody ever added it'
            : this.fates.added[example] === NEVER
                ? 'every add of it failed'
                : 'its add began only later';
        const summary = `${pluralize(unexpected.length, 'element')} in a read that could not be there: ${formatElements(this.fates, unexpected)}; ` +
            `${this.process(read.start)} read ${this.name(example)} at ${this.time(read.end)}, but ${why}`;
        const add = attempted === NEVER ? [] : [attempted];
        return this.anomaly('unexpected', summary, unexpected, [...add, read.start]);
    }
    formatDuplicated() {
        const { duplicated } = this.groups;
        if (duplicated.length === 0)
            return undefined;
        const [example] = duplicated;
        const read = this.fates.reads[this.fates.doubled[example]];
        const summary = `${pluralize(duplicated.length, 'element')} more than once in one read: ${formatElements(this.fates, duplicated)}; ` +
            `${this.process(read.start)} read ${this.name(example)} more than once at ${this.time(read.end)}`;
        return this.anomaly('duplicated', summary, duplicated, [read.start]);
    }
    anomaly(type, summary, elements, positions) {
        // Leave out the adds of initial elements: they are not in the history, and have negative positions.
        const proof = positions.filter((position) => position >= 0);
        const values = elements.map((element) => this.fates.elements[element]);
        return makeAnomaly(this.history, type, summary, proof, values);
    }
    /** Lists the operations that prove that the element was in the set before the read that missed it. */
    proveExistence(element) {
        const { acked, ackedAdd, attempted, firstSeen, missing, reads } = this.fates;
        const lacking = reads[missing[element]];
        if (acked[element] !== NEVER && acked[element] < lacking.start)
            return [ackedAdd[element]];
        const seenBy = this.history.columns.partner[firstSeen[element]];
        return attempted[element] === NEVER ? [seenBy] : [attempted[element], seenBy];
    }
    /** Returns the history position from which the element was certainly in the set. */
    findKnownPosition(element) {
        const acked = this.fates.acked[element];
        const seen = this.fates.firstSeen[element];
        const lacking = this.fates.reads[this.fates.missing[element]];
        return acked !== NEVER && acked < lacking.start ? acked : seen;
    }
    formatTimeRange(elements) {
        const at = elements.map((element) => this.findKnownPosition(element));
        const first = at.reduce((a, b) => Math.min(a, b));
        const last = at.reduce((a, b) => Math.max(a, b));
        return [this.time(first), this.time(last)];
    }
    name(element) {
        return show(this.fates.elements[element]);
    }
    process(position) {
        return `process ${this.history.columns.process[position]}`;
    }
    time(position) {
        return position < 0 ? 'the beginning' : this.history.moment(position);
    }
}
export const formatElements = ({ elements }, some) => abbreviateList(some.map((element) => show(elements[element])));
const isOrAre = ({ length }) => (length === 1 ? 'is' : 'are');
