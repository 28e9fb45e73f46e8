/** Reads the requests, responses and watches of a report (`tests/robustness/model` in etcd's repository). */
import type { RecordedOperation } from '../../core/model.ts'
import { FieldReader } from './fields.ts'
import type { ActionResult, KeyRange, KeyVersion, Transaction, TxnAction } from './store.ts'

export type EtcdRequest =
  /** A `revision` of 0 reads the current revision. */
  | { readonly f: 'range'; readonly range: KeyRange; readonly revision: number }
  | { readonly f: 'txn'; readonly transaction: Transaction }
  | { readonly f: 'leaseGrant' | 'leaseRevoke'; readonly lease: string }
  | { readonly f: 'compact'; readonly revision: number }
  | { readonly f: 'watch'; readonly watch: EtcdWatch }

export interface EtcdResponse {
  /** The store's revision, or 0 if the response does not reveal it. */
  readonly revision: number
  /** Whether a condition of the transaction was false. */
  readonly failed: boolean
  readonly results: readonly ActionResult[]
  /** Set if etcd rejected the requested revision, because it was already compacted or lay in the future. */
  readonly refusal?: 'compacted' | 'future'
}

/** A request with its response. If there is no response, the outcome is indeterminate. */
export type EtcdOperation = EtcdRequest & { readonly response?: EtcdResponse }

export interface WatchEvent {
  readonly key: string
  /** The new value; undefined if the key was deleted. */
  readonly value: string | undefined
  readonly revision: number
  readonly isCreate: boolean
  /** The key's previous version. etcd may omit it after a compaction. */
  readonly previous: KeyVersion | undefined
}

export interface EtcdWatch {
  readonly key: string
  readonly isPrefix: boolean
  /** The first revision to report; 0 means from the time of the request. */
  readonly start: number
  /**
   * The responses of the watch. `progress` is a progress notification: all events up to that revision have been sent.
   */
  readonly batches: readonly {
    readonly events: readonly WatchEvent[]
    readonly progress?: number
  }[]
}

/** Returns undefined for an operation that neither changes nor observes the store. @throws UnsupportedOperationError */
export const readEtcdOperation = (recorded: RecordedOperation): EtcdOperation | undefined => {
  const { f, value, result, outcome } = recorded
  if (outcome === 'fail' || f === 'defragment') return undefined
  const input = new FieldReader(value, 'Input')
  const output = outcome === 'ok' ? new FieldReader(result, 'Output') : undefined
  if (f === 'watch') return output && { f, watch: readWatch(input.object('Request'), output) }
  const request = readRequest(input)
  // Skip an indeterminate lease grant: its client never learned the lease ID, so no later request can use the lease.
  if ('lease' in request && request.lease === '') return undefined
  return output === undefined ? request : { ...request, response: readResponse(request, output) }
}

const RANGE_FIELDS = ['Start', 'End', 'Limit', 'KeysOnly']

const readRequest = (input: FieldReader): EtcdRequest => {
  const f = input.text('Type')
  const part = (name: string, ...fields: readonly string[]): FieldReader =>
    input
      .only('Type', name)
      .object(name)
      .only(...fields)
  switch (f) {
    case 'range': {
      const range = part('Range', ...RANGE_FIELDS, 'Revision')
      return { f, range: readRangeOptions(range), revision: Math.max(0, range.integer('Revision')) }
    }
    case 'txn': {
      const txn = part('Txn', 'Conditions', 'OperationsOnSuccess', 'OperationsOnFailure')
      const conditions = txn.list('Conditions').map((condition) => ({
        key: condition.only('Key', 'ExpectedRevision', 'ExpectedVersion').text('Key'),
        modRevision: condition.integer('ExpectedRevision'),
        version: condition.integer('ExpectedVersion'),
      }))
      const success = txn.list('OperationsOnSuccess').map(readAction)
      const failure = txn.list('OperationsOnFailure').map(readAction)
      return { f, transaction: { conditions, success, failure } }
    }
    case 'leaseGrant':
      return { f, lease: part('LeaseGrant', 'LeaseID').id('LeaseID') }
    case 'leaseRevoke':
      return { f, lease: part('LeaseRevoke', 'LeaseID').id('LeaseID') }
    case 'compact':
      return { f, revision: part('Compact', 'Revision').integer('Revision') }
    default:
      throw input.wrong('Type', 'range, txn, leaseGrant, leaseRevoke, compact or defragment')
  }
}

const readRangeOptions = (range: FieldReader): KeyRange => ({
  start: range.text('Start'),
  end: range.text('End'),
  limit: range.integer('Limit'),
  keysOnly: range.flag('KeysOnly'),
})

const readAction = (action: FieldReader): TxnAction => {
  const type = action.only('Type', 'Range', 'Put', 'Delete').text('Type')
  if (type === 'range-operation')
    return { kind: 'range', range: readRangeOptions(action.object('Range').only(...RANGE_FIELDS)) }
  if (type === 'delete-operation') return { kind: 'delete', key: action.object('Delete').only('Key').text('Key') }
  if (type !== 'put-operation') throw action.wrong('Type', 'range-operation, put-operation or delete-operation')
  const put = action.object('Put').only('Key', 'Value', 'LeaseID')
  return { kind: 'put', key: put.text('Key'), value: readValue(put), lease: put.id('LeaseID') }
}

const readResponse = ({ f }: EtcdRequest, output: FieldReader): EtcdResponse => {
  const nothing = { revision: 0, failed: false, results: [] }
  const error = output.text('ClientError')
  const refusal = /compacted/.test(error) ? 'compacted' : /future/.test(error) ? 'future' : undefined
  if (refusal !== undefined && (f === 'compact' || f === 'range')) return { ...nothing, refusal }
  if (error !== '') throw output.wrong('ClientError', 'a compacted or a future revision')
  // The response to a compaction carries a later revision than the one at which it took effect, so ignore it.
  if (f === 'compact') return nothing
  const revision = output.integer('Revision')
  if (revision <= 0) throw output.wrong('Revision', 'the revision of the store')
  const txn = output.object('Txn')
  const results = f === 'range' ? [output.object('Range')] : txn.list('Results')
  return { revision, failed: txn.flag('Failure'), results: results.map(readResult) }
}

const readResult = (result: FieldReader): ActionResult => ({
  versions: result.list('KVs').map((one) => readVersion(one.text('Key'), one)),
  count: result.integer('Count'),
  deleted: result.integer('Deleted'),
})

const readVersion = (key: string, version: FieldReader): KeyVersion => ({
  key,
  value: readValue(version),
  modRevision: version.integer('ModRevision'),
  version: version.integer('Version'),
})

/** etcd's reports replace values of at least this many bytes with their hash, except in the puts of transactions. */
const HASHED_BYTES = 20

const readValue = (owner: FieldReader): string => {
  const value = owner.object('Value')
  if (value.integer('Hash') !== 0) return `hash ${value.integer('Hash')}`
  const text = value.text('Value')
  const bytes = new TextEncoder().encode(text)
  if (bytes.length < HASHED_BYTES) return JSON.stringify(text)
  // FNV-1a with 32 bits.
  return `hash ${bytes.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5) >>> 0}`
}

const readWatch = (request: FieldReader, output: FieldReader): EtcdWatch => ({
  key: request.only('Key', 'Revision', 'WithPrefix', 'WithProgressNotify', 'WithPrevKV').text('Key'),
  isPrefix: request.flag('WithPrefix'),
  start: request.integer('Revision'),
  batches: output.list('Responses').map((response) => ({
    events: response.list('Events').map(readEvent),
    ...(response.flag('IsProgressNotify') && { progress: response.integer('Revision') }),
  })),
})

const readEvent = (event: FieldReader): WatchEvent => {
  const type = event.text('Type')
  if (type !== 'put-operation' && type !== 'delete-operation')
    throw event.wrong('Type', 'put-operation or delete-operation')
  const key = event.text('Key')
  return {
    key,
    value: type === 'put-operation' ? readValue(event) : undefined,
    revision: event.integer('Revision'),
    isCreate: event.flag('IsCreate'),
    previous: event.has('PrevValue') ? readVersion(key, event.object('PrevValue')) : undefined,
  }
}
