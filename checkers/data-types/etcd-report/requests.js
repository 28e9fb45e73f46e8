import { FieldReader } from './fields.ts';
/** Returns undefined for an operation that neither changes nor observes the store. @throws NotInModel */
export const readEtcdOperation = (recorded) => {
    const { f, value, result, outcome } = recorded;
    if (outcome === 'fail' || f === 'defragment')
        return undefined;
    const input = new FieldReader(value, 'Input');
    const output = outcome === 'ok' ? new FieldReader(result, 'Output') : undefined;
    if (f === 'watch')
        return output && { f, watch: readWatch(input.object('Request'), output) };
    const request = readRequest(input);
    // Skip an indeterminate lease grant: its client never learned the lease ID, so no later request can use the lease.
    if ('lease' in request && request.lease === '')
        return undefined;
    return output === undefined ? request : { ...request, response: readResponse(request, output) };
};
const RANGE_FIELDS = ['Start', 'End', 'Limit', 'KeysOnly'];
const readRequest = (input) => {
    const f = input.text('Type');
    const part = (name, ...fields) => input
        .only('Type', name)
        .object(name)
        .only(...fields);
    switch (f) {
        case 'range': {
            const range = part('Range', ...RANGE_FIELDS, 'Revision');
            return { f, range: readRangeOptions(range), revision: Math.max(0, range.integer('Revision')) };
        }
        case 'txn': {
            const txn = part('Txn', 'Conditions', 'OperationsOnSuccess', 'OperationsOnFailure');
            const conditions = txn.list('Conditions').map((condition) => ({
                key: condition.only('Key', 'ExpectedRevision', 'ExpectedVersion').text('Key'),
                modRevision: condition.integer('ExpectedRevision'),
                version: condition.integer('ExpectedVersion'),
            }));
            const success = txn.list('OperationsOnSuccess').map(readAction);
            const failure = txn.list('OperationsOnFailure').map(readAction);
            return { f, transaction: { conditions, success, failure } };
        }
        case 'leaseGrant':
            return { f, lease: part('LeaseGrant', 'LeaseID').id('LeaseID') };
        case 'leaseRevoke':
            return { f, lease: part('LeaseRevoke', 'LeaseID').id('LeaseID') };
        case 'compact':
            return { f, revision: part('Compact', 'Revision').integer('Revision') };
        default:
            throw input.wrong('Type', 'range, txn, leaseGrant, leaseRevoke, compact or defragment');
    }
};
const readRangeOptions = (range) => ({
    start: range.text('Start'),
    end: range.text('End'),
    limit: range.integer('Limit'),
    keysOnly: range.flag('KeysOnly'),
});
const readAction = (action) => {
    const type = action.only('Type', 'Range', 'Put', 'Delete').text('Type');
    if (type === 'range-operation')
        return { kind: 'range', range: readRangeOptions(action.object('Range').only(...RANGE_FIELDS)) };
    if (type === 'delete-operation')
        return { kind: 'delete', key: action.object('Delete').only('Key').text('Key') };
    if (type !== 'put-operation')
        throw action.wrong('Type', 'range-operation, put-operation or delete-operation');
    const put = action.object('Put').only('Key', 'Value', 'LeaseID');
    return { kind: 'put', key: put.text('Key'), value: readValue(put), lease: put.id('LeaseID') };
};
const readResponse = ({ f }, output) => {
    const nothing = { revision: 0, failed: false, results: [] };
    const error = output.text('ClientError');
    const refusal = /compacted/.test(error)
        ? 'compacted'
        : /future/.test(error)
            ? 'future'
            : undefined;
    if (refusal !== undefined && (f === 'compact' || f === 'range'))
        return { ...nothing, refusal };
    if (error !== '')
        throw output.wrong('ClientError', 'a compacted or a future revision');
    // The response to a compaction carries a later revision than the one at which it took effect, so ignore it.
    if (f === 'compact')
        return nothing;
    const revision = output.integer('Revision');
    if (revision <= 0)
        throw output.wrong('Revision', 'the revision of the store');
    const txn = output.object('Txn');
    const results = f === 'range' ? [output.object('Range')] : txn.list('Results');
    return { revision, failed: txn.flag('Failure'), results: results.map(readResult) };
};
const readResult = (result) => ({
    versions: result.list('KVs').map((one) => readVersion(one.text('Key'), one)),
    count: result.integer('Count'),
    deleted: result.integer('Deleted'),
});
const readVersion = (key, version) => ({
    key,
    value: readValue(version),
    modRevision: version.integer('ModRevision'),
    version: version.integer('Version'),
});
/** etcd's reports replace values of at least this many bytes with their hash, except in the puts of transactions. */
const HASHED_BYTES = 20;
const readValue = (owner) => {
    const value = owner.object('Value');
    if (value.integer('Hash') !== 0)
        return `hash ${value.integer('Hash')}`;
    const text = value.text('Value');
    const bytes = new TextEncoder().encode(text);
    if (bytes.length < HASHED_BYTES)
        return JSON.stringify(text);
    // FNV-1a with 32 bits.
    return `hash ${bytes.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5) >>> 0}`;
};
const readWatch = (request, output) => ({
    key: request
        .only('Key', 'Revision', 'WithPrefix', 'WithProgressNotify', 'WithPrevKV')
        .text('Key'),
    isPrefix: request.flag('WithPrefix'),
    start: request.integer('Revision'),
    batches: output.list('Responses').map((response) => ({
        events: response.list('Events').map(readEvent),
        ...(response.flag('IsProgressNotify') && { progress: response.integer('Revision') }),
    })),
});
const readEvent = (event) => {
    const type = event.text('Type');
    if (type !== 'put-operation' && type !== 'delete-operation')
        throw event.wrong('Type', 'put-operation or delete-operation');
    const key = event.text('Key');
    return {
        key,
        value: type === 'put-operation' ? readValue(event) : undefined,
        revision: event.integer('Revision'),
        isCreate: event.flag('IsCreate'),
        previous: event.has('PrevValue') ? readVersion(key, event.object('PrevValue')) : undefined,
    };
};
