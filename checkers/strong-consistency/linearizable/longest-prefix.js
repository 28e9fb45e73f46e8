import { show } from '../../core/model.ts';
import { NEVER } from '../../shared/part.ts';
import { createSearch, getFoundOrder, runSearch } from './problem.ts';
const MAX_STATES = 100;
export const findLongestPrefix = (history, problem, limits) => {
    const { part } = problem;
    const { order, stuck } = findLongestOrder(problem, limits);
    const toIndex = (number) => history.columns.index[part.start[number]];
    const done = new Set(order);
    const pending = [];
    part.start.forEach((start, number) => {
        if (start < part.end[stuck] && !done.has(number))
            pending.push(number);
    });
    return {
        key: part.key,
        ops: order.map(toIndex),
        states: showStates(problem, order),
        stuck: toIndex(stuck),
        pending: pending.map(toIndex),
    };
};
/** Returns the longest prefix and the operation that cannot follow it, as operation numbers. @throws OutOfLimits */
export const findLongestOrder = (problem, limits) => {
    let end = searchToEnd(problem, limits).deepest;
    let prefix = searchToEnd(cutBeforeReturn(problem, end), limits);
    // The search looks ahead to the next read, so `deepest` may lie beyond the first impossible completion. Cut again until
    // the prefix is linearizable.
    while (!prefix.found) {
        end = prefix.deepest;
        prefix = searchToEnd(cutBeforeReturn(problem, end), limits);
    }
    return { order: prefix.order, stuck: problem.part.returns[end] };
};
/** Truncates the operations just before completion number `end`. Operations that complete later become pending. */
const cutBeforeReturn = (problem, end) => {
    const { part, classes } = problem;
    const returns = part.returns.subarray(0, end);
    const at = part.end[part.returns[end]];
    const firstLater = part.start.findIndex((start) => start > at);
    const length = firstLater < 0 ? part.start.length : firstLater;
    const known = part.end.subarray(0, length).map((one) => (one < at ? one : NEVER));
    const prefix = {
        key: part.key,
        ops: part.ops.slice(0, length),
        returns,
        start: part.start.subarray(0, length),
        end: known,
    };
    return { ...problem, part: prefix, classes: { ...classes, of: classes.of.subarray(0, length) } };
};
export const searchToEnd = (problem, limits) => {
    const search = createSearch(problem);
    const found = runSearch(search, limits) === 'linearizable';
    return { found, order: found ? getFoundOrder(problem, search) : [], deepest: search.deepest };
};
const showStates = ({ part, model }, order) => {
    const texts = [];
    let state = model.init;
    order.forEach((number, at) => {
        state = model.step(state, part.ops[number]) ?? state;
        if (at >= order.length - MAX_STATES)
            texts.push(show(model.stateKey(state)));
    });
    return texts;
};
