import { keyNames } from '../../checkers/shared/key-names.ts';
import { truncate } from './format.ts';
import { FormatError } from './format-error.ts';
export const eventFieldNames = new Set([
    'index',
    'time',
    'type',
    'process',
    'f',
    'key',
    'value',
    'node',
    'servedBy',
    'error',
    'exception',
    'seek-to-beginning?',
    'rebalance-log',
]);
/** The tag of an explicit [key value] pair. */
const TUPLE = '#jepsen.independent/tuple';
/** Converts a parsed map to an event. @throws FormatError naming the first invalid field */
export const toEvent = (map) => {
    const type = parseType(map.type);
    const pair = tupleOf(map.value);
    const key = pair?.[0] ?? (isPresent(map.key) ? keyNames.of(map.key) : undefined);
    const { index, node, servedBy, error = map.exception } = map;
    // Elle's histories, which contain only transactions, may omit `:f :txn`.
    const f = map.f ?? (isTransaction(map.value) ? 'txn' : undefined);
    if (typeof f !== 'string' || f === '')
        throw fieldError('f', f, 'the name of an operation');
    if (isPresent(index) && !isNonNegativeInteger(index))
        throw fieldError('index', index, 'a whole number');
    const event = {
        type,
        process: isPresent(map.process) ? parseProcess(map.process, type) : undefined,
        f,
        value: pair === undefined ? withLogFields(map) : pair[1],
    };
    if (isPresent(index))
        event.index = index;
    if (isPresent(map.time))
        event.time = parseTime(map.time);
    if (key !== undefined)
        event.key = key;
    if (isPresent(node))
        event.node = text(node);
    if (isPresent(servedBy))
        event.servedBy = text(servedBy);
    // `:error nil` is still an error: the system did not answer, so the failure must not count as an observation.
    if (error !== undefined)
        event.error = text(error ?? 'nil');
    return event;
};
/** Jepsen's Kafka tests record seeks and rebalances in extra fields. Moves them into the value, for the `log` checker. */
const withLogFields = (map) => {
    const { value = null, 'rebalance-log': rebalances } = map;
    if (!Array.isArray(value))
        return value;
    if (map.f === 'assign' && map['seek-to-beginning?'] === true)
        return value.map((partition) => [partition, 'beginning']);
    if (!Array.isArray(rebalances) || !isTransaction(value))
        return value;
    const partitions = rebalances.flatMap((one) => Array.isArray(one?.keys) ? one.keys : []);
    return partitions.length === 0 ? value : [...value, ['rebalance', partitions]];
};
/** Whether a value is a list of micro-operations [f key value]. */
const isTransaction = (value) => Array.isArray(value) &&
    value.length > 0 &&
    value.every((step) => Array.isArray(step) && typeof step[0] === 'string');
const isPresent = (value) => value !== undefined && value !== null;
const isNonNegativeInteger = (value) => Number.isSafeInteger(value) && value >= 0;
const text = (value) => (typeof value === 'string' ? value : JSON.stringify(value));
const parseType = (type) => {
    if (type === 'invoke' || type === 'ok' || type === 'fail' || type === 'info')
        return type;
    throw fieldError('type', type, 'invoke, ok, fail or info');
};
/** Parses an event's time. It may be a string, because nanoseconds since 1970 exceed 2^53. */
const parseTime = (time) => {
    const number = typeof time === 'string' && /^\d+$/.test(time) ? Number(time) : time;
    if (typeof number === 'number' && Number.isFinite(number))
        return number;
    throw fieldError('time', time, 'nanoseconds');
};
/** Parses a process ID. An integer is a client. `nemesis` is the nemesis, and so is any other name on an `info` event. */
const parseProcess = (process, type) => {
    if (isNonNegativeInteger(process) && process < 2 ** 31)
        return process;
    if (typeof process === 'string' && (type === 'info' || process === 'nemesis'))
        return 'nemesis';
    throw fieldError('process', process, 'a whole number or nemesis');
};
const tupleOf = (value) => {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, TUPLE))
        return undefined;
    const pair = splitKeyValue(value[TUPLE]);
    if (pair !== undefined)
        return pair;
    throw new FormatError(`${truncate(JSON.stringify(value))}: expected a key and a value`);
};
/** Whether a value could be a `jepsen.independent` tuple, which prints as a plain vector. The key may have any type. */
export const isPair = (value) => Array.isArray(value) && value.length === 2;
/** Splits a `jepsen.independent` tuple into the key's canonical name and the value. */
export const splitKeyValue = (value) => isPair(value) ? [keyNames.of(value[0]), value[1]] : undefined;
/** The error for a missing or invalid field. */
export const fieldError = (field, found, expected) => new FormatError(found === undefined || found === null
    ? `no field "${field}": expected ${expected}`
    : `field "${field}" is ${truncate(JSON.stringify(found))}: expected ${expected}`);
