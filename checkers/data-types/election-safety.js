import { INVOKE, NEMESIS, OK } from '../core/history/history.ts';
import { primitive, show } from '../core/model.ts';
import { defineChecker, makeVerdict } from '../shared/define-checker.ts';
import { abbreviateList, makeAnomaly, pluralize } from '../shared/format.ts';
export const electionSafetyChecker = defineChecker('election-safety', (history, meter) => {
    const { type, process, value, partner, key } = history.columns;
    const leaders = new Map();
    const splits = new Map();
    let observed = 0;
    for (let position = 0; position < history.length; position++) {
        meter.step();
        const isObservation = process[position] === NEMESIS ? type[position] !== INVOKE : type[position] === OK;
        if (!isObservation)
            continue;
        const start = process[position] === NEMESIS ? position : partner[position];
        for (const { term, leader } of readLeaders(value.at(position))) {
            observed++;
            const termKey = `${key[start]} ${show(primitive(term))}`;
            const other = { name: primitive(leader), position: start };
            const one = leaders.get(termKey);
            if (one === undefined)
                leaders.set(termKey, other);
            else if (one.name !== other.name && !splits.has(termKey))
                splits.set(termKey, { term: show(primitive(term)), one, other });
        }
        meter.bytes = leaders.size * 200;
    }
    const stats = { observed, terms: leaders.size, twoLeaders: splits.size };
    return makeVerdict([formatTwoLeaders(history, [...splits.values()])], [], stats, observed === 0 ? 'no leader of a term was observed' : undefined);
});
const readLeaders = (value) => [value].flat().flatMap((one) => {
    if (typeof one !== 'object' || one === null)
        return [];
    const { term, leader } = one;
    const known = term !== undefined && term !== null && leader !== undefined && leader !== null;
    return known ? [{ term, leader }] : [];
});
const formatTwoLeaders = (history, splits) => {
    const [example] = splits;
    if (example === undefined)
        return undefined;
    const { term, one, other } = example;
    const observations = [one, other].map(({ name, position }) => `${formatObserver(history, position)} saw ${show(name)} lead`);
    const terms = splits.map((split) => split.term);
    const summary = `${pluralize(terms.length, 'term')} had two leaders: ${abbreviateList(terms)}; ` +
        `in term ${term} ${observations.join(', and ')}`;
    return makeAnomaly(history, 'two-leaders', summary, [one.position, other.position], terms);
};
const formatObserver = (history, position) => {
    const process = history.columns.process[position];
    const node = history.nodeName(position);
    const name = process === NEMESIS ? 'the observer' : `process ${process}`;
    return `${name}${node === undefined ? '' : ` at ${node}`} (asking at ${history.moment(position)})`;
};
export default {
    summary: 'a term has at most one leader',
    check: electionSafetyChecker,
};
