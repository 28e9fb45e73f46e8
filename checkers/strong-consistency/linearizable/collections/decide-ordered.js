import { NEVER } from '../../../shared/part.ts';
import { filterIndices } from '../../../shared/sorting.ts';
import { decidePriorityQueue, findPriorityQueueDeadlines } from './decide-priority-queue.ts';
import { decideQueue, findQueueDeadlines } from './decide-queue.ts';
import { decideStack, findStackDeadlines } from './decide-stack.ts';
import { computeLifetimes, NO_OPERATION, } from './lifetimes.ts';
import { SuffixMinTree } from './trees.ts';
const algorithms = {
    queue: { decide: decideQueue, deadlines: findQueueDeadlines },
    stack: { decide: decideStack, deadlines: findStackDeadlines },
    'priority-queue': { decide: decidePriorityQueue, deadlines: findPriorityQueueDeadlines },
};
export const decideOrderedCollection = (part, kind, poll) => {
    const algorithm = algorithms[kind];
    poll(part.ops.length * 80);
    const all = computeLifetimes(part);
    if (all === undefined)
        return 'undecided';
    if ('impossible' in all)
        return { units: [all.impossible], takes: false };
    const strict = algorithm.decide(all, poll);
    if (strict === undefined)
        return 'linearizable';
    const unreturned = filterIndices(all.size, (i) => all.remove[i] === NO_OPERATION);
    if (all.takes.length === 0 || unreturned.length === 0)
        return toViolation(all, strict);
    const relaxed = withRemovals(all, unreturned, () => all.takes[0]);
    const suspects = algorithm.decide(relaxed, poll);
    if (suspects !== undefined)
        return toViolation(all, suspects);
    const assigned = assignRemovals(all, unreturned, algorithm);
    return algorithm.decide(assigned, poll) === undefined ? 'linearizable' : 'undecided';
};
/** Assigns the elements with the earliest deadlines to the earliest removals of unknown outcome. */
const assignRemovals = (all, unreturned, algorithm) => {
    const deadlines = algorithm.deadlines(all);
    const empties = new SuffixMinTree(all.span + 1, NEVER);
    all.emptyFrom.forEach((from, d) => {
        empties.put(from, all.emptyTo[d]);
    });
    for (const i of unreturned)
        deadlines[i] = Math.min(deadlines[i], empties.from(all.insertTo[i]));
    const urgent = unreturned
        .filter((i) => deadlines[i] !== NEVER)
        .sort((a, b) => deadlines[a] - deadlines[b]);
    return withRemovals(all, urgent.slice(0, all.takes.length), (place) => all.takes[place]);
};
/** Returns a copy in which the removal of each given element begins at rank `from(place)` and may end at any time. */
const withRemovals = (all, elements, from) => {
    const removeFrom = all.removeFrom.slice();
    elements.forEach((i, place) => {
        removeFrom[i] = from(place);
    });
    return { ...all, removeFrom };
};
const toViolation = (all, { elements, empties }) => ({
    units: [
        ...elements
            .toSorted((a, b) => a - b)
            .map((i) => [all.insert[i], all.remove[i]].filter((op) => op !== NO_OPERATION)),
        ...empties.map((d) => [all.empties[d]]),
    ],
    takes: elements.some((i) => all.remove[i] === NO_OPERATION),
});
