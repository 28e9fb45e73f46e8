/**
 * Reads a history through a model and splits it into parts, one for each independent object. Intervals are positions of
 * events, not clock readings, so events with equal times keep the order of the file. Operations that the model ignores, and
 * indeterminate operations that change no state, are left out.
 */
import { FAIL, INVOKE, NEMESIS, NONE, OK } from '../core/history/history.ts';
import { internKey } from '../core/maps.ts';
import { NotInModel, } from '../core/model.ts';
import { sortedIndices } from './sorting.ts';
/** The completion position of an indeterminate operation, which may take effect at any time after its invocation, or never. */
export const NEVER = 2 ** 31 - 1;
/** Splits a history into one `Part` per independent object, ordered by first invocation. @throws NotInModel */
export const splitIntoParts = (history, model) => {
    const { whole, group, keys } = readOperations(history, model);
    if (keys.length === 1)
        return [{ ...whole, key: keys[0] }];
    return splitByGroup(whole, group).map((part, at) => ({ ...part, key: keys[at] }));
};
/** Parses all operations of a history into a single `Part`, and also returns each operation's key number. @throws NotInModel */
export const readOperations = (history, model) => {
    const { type, partner, key } = history.columns;
    const ops = [];
    const column = () => new Int32Array(history.length);
    const [start, end, returns, group] = [column(), column(), column(), column()];
    let returned = 0;
    const numbers = new Map();
    // Maps the position of a completion to 1 + its operation's number, or to 0 if the operation is left out.
    const completed = new Int32Array(history.length);
    for (let position = 0; position < history.length; position++) {
        if (type[position] !== INVOKE) {
            if (completed[position] > 0)
                returns[returned++] = completed[position] - 1;
            continue;
        }
        const op = readOperation(history, model, position);
        if (op === undefined)
            continue;
        const number = ops.push(op) - 1;
        const known = hasKnownOutcome(history, position);
        start[number] = position;
        end[number] = known ? partner[position] : NEVER;
        group[number] = internKey(numbers, model.partition?.(op, history.keys[key[position]]));
        if (known)
            completed[partner[position]] = number + 1;
    }
    const { length } = ops;
    const whole = {
        key: undefined,
        ops,
        returns: returns.slice(0, returned),
        start: start.slice(0, length),
        end: end.slice(0, length),
    };
    return { whole, group: group.slice(0, length), keys: [...numbers.keys()] };
};
/** Builds the `Part` of one key from the operations invoked at these ascending positions. @throws NotInModel */
export const readPart = (history, model, key, positions) => {
    const { partner } = history.columns;
    const ops = positions.map((position) => readOperation(history, model, position));
    const end = Int32Array.from(positions, (position) => hasKnownOutcome(history, position) ? partner[position] : NEVER);
    const returns = sortedIndices(end).filter((number) => end[number] !== NEVER);
    return { key, ops, start: Int32Array.from(positions), end, returns };
};
const hasKnownOutcome = ({ columns: { type, partner } }, position) => type[partner[position]] === OK || type[partner[position]] === FAIL;
/** Parses the operation invoked at a position. Returns undefined if it is irrelevant to the model. @throws NotInModel */
export const readOperation = (history, model, position) => {
    const { columns } = history;
    if (columns.process[position] === NEMESIS)
        return undefined;
    const recorded = getRecordedOperation(history, position);
    try {
        const op = model.operation(recorded);
        return op !== undefined && recorded.outcome === 'info' && model.pure(op) ? undefined : op;
    }
    catch (error) {
        if (!(error instanceof NotInModel))
            throw error;
        throw new NotInModel(`operation ${columns.index[position]}: ${error.message}`);
    }
};
export const getRecordedOperation = (history, position) => {
    const { columns } = history;
    const completion = columns.partner[position];
    const type = completion === NONE ? NONE : columns.type[completion];
    return {
        process: columns.process[position],
        f: history.fs[columns.f[position]],
        key: history.keys[columns.key[position]],
        value: columns.value.at(position),
        outcome: type === OK ? 'ok' : type === FAIL ? 'fail' : 'info',
        result: completion === NONE ? undefined : columns.value.at(completion),
        error: completion !== NONE && history.error(completion) !== undefined,
        from: columns.time[position],
        ...(completion === NONE ? {} : { to: columns.time[completion] }),
    };
};
/** Returns a copy of the part with only the operations in `keep`, which must be ascending. */
export const restrictPart = (part, keep) => {
    const renumbered = new Int32Array(part.ops.length).fill(-1);
    keep.forEach((op, number) => {
        renumbered[op] = number;
    });
    const returns = part.returns.filter((op) => renumbered[op] >= 0);
    return selectOperations(part, keep, Array.from(returns, (op) => renumbered[op]));
};
/**
 * Builds a part from the operations in `numbers`.
 * @param returns the completed operations, as indices into `numbers`
 */
const selectOperations = ({ key, ops, start, end }, numbers, returns) => {
    const own = Int32Array.from(numbers);
    return {
        key,
        ops: numbers.map((number) => ops[number]),
        returns: Int32Array.from(returns),
        start: own.map((number) => start[number]),
        end: own.map((number) => end[number]),
    };
};
/** Splits the operations by their number in `group` into one `Part` each. The group numbered `without` is left out. O(n). */
export const splitByGroup = (part, group, without) => {
    const parts = new Map();
    const place = new Int32Array(part.ops.length);
    for (let number = 0; number < group.length; number++) {
        if (group[number] === without)
            continue;
        let draft = parts.get(group[number]);
        if (draft === undefined) {
            draft = { numbers: [], returns: [] };
            parts.set(group[number], draft);
        }
        place[number] = draft.numbers.length;
        draft.numbers.push(number);
    }
    for (const number of part.returns)
        if (group[number] !== without)
            parts.get(group[number]).returns.push(place[number]);
    return Array.from(parts.values(), ({ numbers, returns }) => selectOperations(part, numbers, returns));
};
export const classifyOperations = (part, model) => {
    const of = new Int32Array(part.ops.length);
    const ops = [];
    const byKey = new Map();
    part.ops.forEach((op, number) => {
        const cls = internKey(byKey, model.opKey(op));
        if (cls === ops.length)
            ops.push(op);
        of[number] = cls;
    });
    const { growing } = model;
    return {
        of,
        ops,
        pure: Uint8Array.from(ops, (op) => (model.pure(op) ? 1 : 0)),
        overwriting: growing && Uint8Array.from(ops, (op) => (growing.overwrites(op) ? 1 : 0)),
    };
};
