/**
 * Parses the owner, fencing token and lease of a lock operation, in all supported history formats.
 *
 * The token is the result of the acquire, or the result's `token` or `fence` field. A `fence` of 0 means no token
 * (Hazelcast's locks, as Jepsen records them). Non-numeric tokens are unordered. The owner is the `client` field if there is
 * one, and otherwise the process. `ttlMs` is the length of the lease.
 */
import { NotInModel, primitive } from '../../core/model.ts';
import { parseExactNumber } from '../../shared/exact-numbers.ts';
/** Parses an acquire or a release. Returns undefined if it did not take effect. @throws NotInModel */
export const readLockOperation = (recorded) => {
    const { f, outcome, value, result } = recorded;
    if (f !== 'acquire' && f !== 'release')
        throw new NotInModel(`f ${JSON.stringify(f)}: expected acquire or release`);
    // A result of false means that the request was refused.
    if (outcome === 'fail' || result === false)
        return undefined;
    const { from = 0, to = 0 } = recorded;
    const owner = readOwner(recorded);
    const answered = outcome === 'ok' ? to : Number.POSITIVE_INFINITY;
    if (f === 'release')
        return { f, owner, answered };
    const ttlMs = readTtl(result) ?? readTtl(value) ?? Number.POSITIVE_INFINITY;
    return {
        f,
        owner,
        answered,
        until: from + ttlMs * 1e6,
        token: outcome === 'ok' ? readToken(value, result) : undefined,
    };
};
/** Whether a release says that the lease was renewed, so that its owner held the lock until then. */
export const isRenewed = ({ result }) => fieldsOf(result).renewed === true;
export const readOwner = ({ process, value, result }) => readName(result) ?? readName(value) ?? process;
/**
 * Whether two owners may be the same client. A process number may match any client name, because some histories name the
 * client only in responses.
 */
export const mayBeSameOwner = (one, other) => one === other || typeof one !== typeof other;
/** Returns the token of an acquire, unless the result just echoes the invocation's value. */
const readToken = (value, result) => {
    const given = findToken(result);
    if (given === undefined || primitive(given) === primitive(findToken(value)))
        return undefined;
    return parseExactNumber(given) ?? JSON.stringify(given);
};
const findToken = (value) => {
    // A string without digits, such as "OK", is not a token.
    if (typeof value === 'number' || (typeof value === 'string' && /\d/.test(value)))
        return value;
    const { token, fence } = fieldsOf(value);
    return token ?? (parseExactNumber(fence) === 0 ? undefined : (fence ?? undefined));
};
const readName = (value) => {
    const { client } = fieldsOf(value);
    return client === undefined || client === null ? undefined : String(client);
};
const readTtl = (value) => {
    const { ttlMs } = fieldsOf(value);
    return typeof ttlMs === 'number' ? ttlMs : undefined;
};
const fieldsOf = (value) => typeof value === 'object' && value !== null ? value : {};
