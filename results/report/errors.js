/** Groups the errors of fail and info operations. Errors that differ only in numbers, addresses or IDs form one group. */
import { FAIL, INVOKE, NEMESIS, NONE } from '../../checkers/core/history/history.ts';
import { printableLine } from './text.ts';
/** Caps the number of groups, because a system may word every error differently. */
const GROUPS_MAX = 500;
const VARIABLE_PARTS = /0x[\da-f]+|\b[\da-f]{8,}\b|\d+(?:[.:]\d+)*/gi;
/** Groups the history's errors and returns the most frequent group first. O(events). */
export const groupErrors = (history) => {
    const { index, time, type, process, f, partner } = history.columns;
    const groups = new Map();
    const printable = new Map();
    for (let position = 0; position < history.length; position++) {
        const completion = partner[position];
        if (type[position] !== INVOKE || process[position] === NEMESIS || completion === NONE)
            continue;
        const text = history.error(completion);
        if (text === undefined)
            continue;
        const example = printable.get(text) ?? printableLine(text, 300);
        printable.set(text, example);
        const pattern = example.replaceAll(VARIABLE_PARTS, '…');
        const outcome = type[completion] === FAIL ? 'fail' : 'info';
        const id = `${f[position]} ${outcome} ${pattern}`;
        const place = { index: index[position], fromNs: time[position] };
        const group = groups.get(id);
        if (group !== undefined) {
            group.count++;
            group.last = place;
            if (group.error !== example)
                group.error = pattern;
        }
        else if (groups.size < GROUPS_MAX)
            groups.set(id, {
                f: printableLine(history.fs[f[position]], 60),
                outcome,
                error: example,
                example,
                count: 1,
                first: place,
                last: place,
            });
    }
    return [...groups.values()].sort((a, b) => b.count - a.count);
};
