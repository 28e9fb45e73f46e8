/**
 * Sequential models of locks. Each acquire must get a larger fencing token than all earlier acquires, so that a store can
 * reject former holders (Kleppmann, "How to do distributed locking", 2016). The holder of a reentrant lock may acquire it
 * again with the same token, and must release it once per acquire.
 *
 * A holder may lose the lock at any time after its lease expires. It may still call release afterwards, which has no effect.
 */
import { NotInModel, } from '../../core/model.ts';
import { parseExactNumber } from '../../shared/exact-numbers.ts';
import { mayBeSameOwner, readLockOperation } from './operations.ts';
const free = {
    holder: undefined,
    depth: 0,
    token: undefined,
    largest: Number.NEGATIVE_INFINITY,
    until: Number.POSITIVE_INFINITY,
    now: 0,
    lapsed: [],
};
/** Returns the `configure` function of a lock model, reentrant or not. */
export const createLockModel = ({ reentrant, ...named }) => {
    const configure = (settings = {}) => {
        const init = initialState(settings.initial);
        return {
            ...named,
            configure,
            init,
            operation,
            stateKey,
            opKey,
            explains,
            describe: describeOperation,
            step: (state, op) => {
                if (op.answered < state.now)
                    return undefined;
                return op.f === 'release' ? release(state, op) : acquire(state, op, reentrant);
            },
            pure: () => false,
            partition: (_op, key) => key,
            // Operations are grouped by owner. Dropping all operations of one owner keeps an order legal, because the lock is only
            // free more often. The initial holder has no group, because the lock would never be released. An operation of unknown
            // outcome has no group, because its owner is uncertain.
            group: ({ owner, answered }) => answered < Number.POSITIVE_INFINITY && owner !== init.holder ? owner : undefined,
        };
    };
    return configure;
};
const operation = (recorded) => {
    const op = readLockOperation(recorded);
    if (op?.f !== 'acquire' || typeof op.token !== 'string')
        return op;
    throw new NotInModel(`the fencing token ${op.token} is no whole number: expected one, for tokens must grow; ` +
        'the checker lock-safety judges the holders alone');
};
/** Parses the `initial` setting: a holder, or an object with `holder` and `token`. @throws NotInModel */
const initialState = (initial) => {
    if (initial === undefined || initial === null)
        return free;
    const given = typeof initial === 'object' ? initial : { holder: initial };
    const { holder, token: last } = given;
    const token = parseExactNumber(last);
    const isOwner = typeof holder === 'number' || typeof holder === 'string';
    if ((!isOwner && holder !== undefined) ||
        (token === undefined && (last !== undefined || !isOwner)))
        throw new NotInModel(`initial state ${JSON.stringify(initial)}: expected the process that holds the lock, or ` +
            '{"holder": process, "token": the last fencing token}');
    const largest = token ?? free.largest;
    return holder === undefined ? { ...free, largest } : { ...free, largest, holder, depth: 1, token };
};
const acquire = (state, op, reentrant) => {
    const { holder, depth, token, largest, until, now, lapsed } = state;
    const mayBeOver = until < Number.POSITIVE_INFINITY && until <= op.answered;
    if (holder !== undefined && reentrant && mayBeSameOwner(holder, op.owner)) {
        const isSame = op.token !== undefined && op.token === token;
        if (isSame || (!mayBeOver && (op.token === undefined || token === undefined))) {
            if (!isSame && op.token !== undefined && op.token <= largest)
                return undefined;
            return {
                holder: typeof holder === 'string' ? holder : op.owner,
                depth: depth + 1,
                lapsed,
                token: token ?? op.token,
                largest: isSame ? largest : (op.token ?? largest),
                until: op.until,
                now,
            };
        }
    }
    if (holder !== undefined && !mayBeOver)
        return undefined;
    if (op.token !== undefined && op.token <= largest)
        return undefined;
    return {
        holder: op.owner,
        depth: 1,
        token: op.token,
        largest: op.token ?? largest,
        until: op.until,
        ...(holder === undefined
            ? { now, lapsed }
            : { now: Math.max(now, until), lapsed: withOwner(lapsed, holder) }),
    };
};
const release = (state, { owner }) => {
    const { holder, depth, largest, now, lapsed } = state;
    if (holder !== undefined && mayBeSameOwner(holder, owner))
        return depth > 1 ? { ...state, depth: depth - 1 } : { ...free, largest, now, lapsed };
    return lapsed.some((one) => mayBeSameOwner(one, owner)) ? state : undefined;
};
const withOwner = (owners, owner) => owners.includes(owner) ? owners : [...owners, owner].sort();
const stateKey = ({ holder, depth, token, largest, until, now, lapsed }) => JSON.stringify([holder, depth, String(token), String(largest), String(until), now, ...lapsed]);
const opKey = (op) => JSON.stringify(op.f === 'release'
    ? [op.owner, String(op.answered)]
    : [op.owner, String(op.answered), String(op.token), String(op.until)]);
const explains = (cause, effect) => cause.f === 'acquire'
    ? effect.f === 'release' && mayBeSameOwner(effect.owner, cause.owner)
    : effect.f === 'acquire';
const describeOperation = (op) => {
    if (op.f === 'release')
        return 'released the lock';
    return op.token === undefined ? 'acquired the lock' : `acquired the lock with token ${op.token}`;
};
