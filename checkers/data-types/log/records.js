/**
 * Reads the calls of a log in the form of Jepsen's Kafka tests: `["send", partition, message]`, which completes with
 * `[offset, message]` if the offset is known, and `["poll"]`, which completes with `{partition: [[offset, message], …]}`.
 * A completion may add `["rebalance", [partition, …]]`: the consumer group gave or took these partitions meanwhile.
 */
import { INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts';
import { NotInModel, primitive } from '../../core/model.ts';
import { unexpectedOperationError } from '../../shared/define-checker.ts';
import { fieldNames, keyNames } from '../../shared/key-names.ts';
const operationNames = ['assign', 'subscribe', 'send', 'poll', 'commit', 'txn', 'crash'];
/**
 * Parses all client operations. Operations that never completed come first, then the rest in completion order.
 * @throws NotInModel
 */
export const readOperations = (history, meter) => {
    const { type, process, f, partner } = history.columns;
    const open = [];
    const completed = [];
    for (let position = 0; position < history.length; position++) {
        meter.step();
        if (process[position] === NEMESIS)
            continue;
        const isInvoked = type[position] === INVOKE;
        if (isInvoked && partner[position] !== NONE)
            continue;
        // Skip Jepsen's debugging operation, which only records the state of Kafka's partitions.
        if (history.fs[f[position]] === 'debug-topic-partitions')
            continue;
        if (!operationNames.includes(history.fs[f[position]]))
            throw unexpectedOperationError(history, position, operationNames.join(', '));
        const operation = readOperation(history, isInvoked ? position : partner[position]);
        if (isInvoked)
            open.push(operation);
        else
            completed.push(operation);
    }
    return [...open, ...completed];
};
const readOperation = (history, start) => {
    const { type, process, partner, f, value } = history.columns;
    const end = partner[start];
    const outcome = end === NONE ? INVOKE : type[end];
    const name = history.fs[f[start]];
    const operation = {
        start,
        end,
        process: process[start],
        type: outcome,
        f: name,
        parts: [],
        offsets: new Map(),
        rebalanced: [],
    };
    if (name === 'crash' || name === 'subscribe')
        return operation;
    const request = value.at(start);
    const response = end === NONE ? undefined : value.at(end);
    try {
        if (name === 'assign' || name === 'commit') {
            const list = readList((outcome === OK ? response : undefined) ?? request ?? []);
            return { ...operation, offsets: new Map(list.map(readStart)) };
        }
        const calls = (outcome === OK ? readList(response) : mergeCalls(request, response)).map(readList);
        const rebalances = calls.filter(([kind]) => kind === 'rebalance');
        return {
            ...operation,
            parts: calls.flatMap(readCall),
            rebalanced: rebalances.flatMap(([, partitions]) => readList(partitions).map(toPartitionName)),
        };
    }
    catch (error) {
        if (!(error instanceof NotInModel))
            throw error;
        const shown = JSON.stringify(Array.isArray(response) ? response : request);
        throw new NotInModel(`operation ${history.columns.index[start]}: value ${shown}: expected ${error.message}`);
    }
};
const CALLS = 'the calls of a log';
const readList = (value) => {
    if (Array.isArray(value))
        return value;
    throw new NotInModel(CALLS);
};
/**
 * Lists the sends and polls of a failed or indeterminate operation. Uses the partial results in its completion, if any, and
 * takes the remaining calls from its invocation.
 */
const mergeCalls = (request, response) => {
    const results = Array.isArray(response) && response.every(Array.isArray) ? response : [];
    return [...results, ...readList(request).slice(results.length)];
};
const readCall = ([kind, first, second]) => {
    if (kind === 'send')
        return [readSend(first, second)];
    if (kind === 'rebalance')
        return [];
    if (kind !== 'poll' || typeof (first ?? {}) !== 'object')
        throw new NotInModel(CALLS);
    return Object.entries(first ?? {}).map(readPoll);
};
/** Converts a partition to a string. Poll results are JSON objects with string keys, so partition 1 must equal partition "1". */
const toPartitionName = (partition) => String(typeof partition === 'object' ? keyNames.of(partition) : partition);
const readOffset = (offset) => {
    if (offset === null || offset === undefined)
        return undefined;
    if (typeof offset === 'number')
        return offset;
    throw new NotInModel('a number as the offset');
};
/** Parses one entry of an assignment or commit: `[partition, offset]`, `[partition, "beginning"]`, or just a partition. */
const readStart = (one) => {
    if (!Array.isArray(one))
        return [toPartitionName(one), undefined];
    return [toPartitionName(one[0]), one[1] === 'beginning' ? one[1] : readOffset(one[1])];
};
const readSend = (partition, given) => {
    const [offset, message] = Array.isArray(given) ? given : [undefined, given];
    return {
        kind: 'send',
        partition: toPartitionName(partition),
        message: primitive(message),
        offset: readOffset(offset),
    };
};
const readPoll = ([field, messages]) => ({
    kind: 'poll',
    partition: toPartitionName(fieldNames.back(field)),
    messages: readList(messages ?? [])
        .map(readList)
        .map(([offset, message]) => [readOffset(offset), primitive(message)]),
});
