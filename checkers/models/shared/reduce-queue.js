import { NEVER } from '../../shared/part.ts';
import { filterIndices } from '../../shared/sorting.ts';
import { RemovalMatcher } from './removals.ts';
export const reduceToRemovals = (part, initial) => {
    const { ops, start, end } = part;
    // A peek needs the contents of the queue, which this search does not keep.
    if (ops.some(({ f }) => f === 'peek'))
        return undefined;
    const firstInsertStart = initial.length > 0 ? -1 : (start[ops.findIndex(({ f }) => f === 'insert')] ?? NEVER);
    const isEmptyAfterInsert = ({ f }, number) => f === 'empty' && end[number] > firstInsertStart;
    const removals = new RemovalMatcher(part, ops.some(isEmptyAfterInsert) ? firstInsertStart : NEVER);
    const init = initial.reduce((matched, value) => matched && removals.withOne(matched, value, NEVER), removals.none);
    if (init === undefined)
        return undefined;
    return {
        ...(ops.some(isEmptyAfterInsert)
            ? { certain: filterIndices(ops.length, (number) => ops[number].f !== 'empty') }
            : {}),
        part: { ...part, ops: ops.map((op, number) => ({ op, number })) },
        model: createRemovalModel(part, removals, init),
        legalOrder: (order) => findLegalOrder(part, initial, order, removals),
    };
};
const createRemovalModel = ({ end }, removals, init) => ({
    name: 'queue',
    summary: 'the removals of a queue in the order of its inserts',
    init,
    operation: () => undefined,
    step: (state, { op, number }) => {
        if (op.f === 'insert')
            return removals.withOne(state, op.value, end[number]);
        if (op.f === 'empty')
            return removals.withNone(state, number);
        return removals.has(state, number) ? state : undefined;
    },
    // Empty removals count as pure although they may change the state. That is safe, because the search applies a pure
    // operation eagerly only if the state stays the same.
    pure: ({ op }) => op.f !== 'insert',
    stateKey: ({ id }) => id,
    opKey: ({ op, number }) => (op.f === 'insert' ? removals.kindOf(op.value, end[number]) : number),
    explains: (cause, effect) => cause.op.f === 'insert' && effect.op.f !== 'insert',
    describe: ({ op }) => op.f,
});
/** Builds a full linearization from the order that the search found, placing each operation as early as possible. */
const findLegalOrder = ({ ops, start }, initial, order, removals) => {
    const moments = [];
    let matched = removals.none;
    let lastIn = -1;
    let lastOut = -1;
    // Empty removals split the order into phases. Within a phase, insertions go before removals at the same moment.
    let turn = 0;
    const placeRemoval = (op) => {
        if (op === undefined)
            return;
        lastOut = Math.max(lastOut, lastIn, start[op]);
        moments.push({ op, at: lastOut, turn: turn + 1 });
    };
    const matchInsertion = (value) => {
        placeRemoval(removals.nextOf(matched, value));
        matched = removals.withOne(matched, value, NEVER) ?? matched;
    };
    for (const value of initial)
        matchInsertion(value);
    for (const number of order) {
        const op = ops[number];
        if (op.f === 'insert') {
            lastIn = Math.max(lastIn, start[number]);
            moments.push({ op: number, at: lastIn, turn });
            matchInsertion(op.value);
        }
        else if (op.f === 'empty') {
            for (const take of removals.takesOfLeft(matched))
                placeRemoval(take);
            matched = removals.withNone(matched, number) ?? matched;
            lastIn = Math.max(lastIn, lastOut, start[number]);
            lastOut = lastIn;
            moments.push({ op: number, at: lastIn, turn: turn + 2 });
            turn += 3;
        }
    }
    return moments
        .sort((a, b) => Math.floor(a.turn / 3) - Math.floor(b.turn / 3) || a.at - b.at || a.turn - b.turn)
        .map(({ op }) => op);
};
