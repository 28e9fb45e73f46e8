/**
 * Reads the calls of a log in the form of Jepsen's Kafka tests: `["send", partition, message]`, which completes with
 * `[offset, message]` if the offset is known, and `["poll"]`, which completes with
 * `{partition: [[offset, message], …]}`. A completion may add `["rebalance", [partition, …]]`: the consumer group gave
 * or took these partitions meanwhile.
 */
import { type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { type Primitive, primitive, UnsupportedOperationError } from '../../core/model.ts'
import { unexpectedOperationError } from '../../shared/define-checker.ts'
import { fieldNames, keyNames } from '../../shared/key-names.ts'
import type { ResourceMeter } from '../../shared/limits.ts'

export interface SendCall {
  readonly kind: 'send'
  readonly partition: string
  readonly message: Primitive
  readonly offset: number | undefined
}

export interface PollResult {
  readonly kind: 'poll'
  readonly partition: string
  readonly messages: readonly (readonly [offset: number | undefined, message: Primitive])[]
}

/**
 * Where a consumer starts to read: at an offset, at the beginning of the partition, or (undefined) at its current
 * position.
 */
export type StartOffset = number | 'beginning' | undefined

/** One client operation on the log, with its sends and polls parsed. */
export interface LogOperation {
  /** The position of the invocation. */
  readonly start: number
  /** The position of the completion, or NONE. */
  readonly end: number
  readonly process: number
  readonly type: number
  readonly f: string
  /** The operation's sends and poll results. They are listed even if the transaction did not commit. */
  readonly parts: readonly (SendCall | PollResult)[]
  /** The partitions and offsets of an `assign` or a `commit`. */
  readonly offsets: ReadonlyMap<string, StartOffset>
  readonly rebalanced: readonly string[]
}

const operationNames = ['assign', 'subscribe', 'send', 'poll', 'commit', 'txn', 'crash']

/**
 * Parses all client operations. Operations that never completed come first, then the rest in completion order.
 * @throws UnsupportedOperationError
 */
export const readOperations = (history: History, meter: ResourceMeter): readonly LogOperation[] => {
  const { type, process, f, partner } = history.columns
  const open: LogOperation[] = []
  const completed: LogOperation[] = []
  for (let position = 0; position < history.length; position++) {
    meter.step()
    if (process[position] === NEMESIS) continue
    const isInvoked = type[position] === INVOKE
    if (isInvoked && partner[position] !== NONE) continue
    // Skip Jepsen's debugging operation, which only records the state of Kafka's partitions.
    if (history.fs[f[position]!] === 'debug-topic-partitions') continue
    if (!operationNames.includes(history.fs[f[position]!]!))
      throw unexpectedOperationError(history, position, operationNames.join(', '))
    const operation = readOperation(history, isInvoked ? position : partner[position]!)
    if (isInvoked) open.push(operation)
    else completed.push(operation)
  }
  return [...open, ...completed]
}

const readOperation = (history: History, start: number): LogOperation => {
  const { type, process, partner, f, value } = history.columns
  const end = partner[start]!
  const outcome = end === NONE ? INVOKE : type[end]!
  const name = history.fs[f[start]!]!
  const operation: LogOperation = {
    start,
    end,
    process: process[start]!,
    type: outcome,
    f: name,
    parts: [],
    offsets: new Map(),
    rebalanced: [],
  }
  if (name === 'crash' || name === 'subscribe') return operation
  const request = value.at(start)
  const response = end === NONE ? undefined : value.at(end)
  try {
    if (name === 'assign' || name === 'commit') {
      const list = readList((outcome === OK ? response : undefined) ?? request ?? [])
      return { ...operation, offsets: new Map(list.map(readStart)) }
    }
    const calls = (outcome === OK ? readList(response) : mergeCalls(request, response)).map(readList)
    const rebalances = calls.filter(([kind]) => kind === 'rebalance')
    return {
      ...operation,
      parts: calls.flatMap(readCall),
      rebalanced: rebalances.flatMap(([, partitions]) => readList(partitions).map(toPartitionName)),
    }
  } catch (error) {
    if (!(error instanceof UnsupportedOperationError)) throw error
    const shown = JSON.stringify(Array.isArray(response) ? response : request)
    throw new UnsupportedOperationError(
      `operation ${history.columns.index[start]}: value ${shown}: expected ${error.message}`,
    )
  }
}

const CALLS = 'the calls of a log'

const readList = (value: unknown): readonly unknown[] => {
  if (Array.isArray(value)) return value
  throw new UnsupportedOperationError(CALLS)
}

/**
 * Lists the sends and polls of a failed or indeterminate operation. Uses the partial results in its completion, if any,
 * and takes the remaining calls from its invocation.
 */
const mergeCalls = (request: unknown, response: unknown): readonly unknown[] => {
  const results = Array.isArray(response) && response.every(Array.isArray) ? response : []
  return [...results, ...readList(request).slice(results.length)]
}

const readCall = ([kind, first, second]: readonly unknown[]): readonly (SendCall | PollResult)[] => {
  if (kind === 'send') return [readSend(first, second)]
  if (kind === 'rebalance') return []
  if (kind !== 'poll' || typeof (first ?? {}) !== 'object') throw new UnsupportedOperationError(CALLS)
  return Object.entries(first ?? {}).map(readPoll)
}

/**
 * Converts a partition to a string. Poll results are JSON objects with string keys, so partition 1 must equal partition
 * "1".
 */
const toPartitionName = (partition: unknown): string =>
  String(typeof partition === 'object' ? keyNames.of(partition) : partition)

const readOffset = (offset: unknown): number | undefined => {
  if (offset === null || offset === undefined) return undefined
  if (typeof offset === 'number') return offset
  throw new UnsupportedOperationError('a number as the offset')
}

/**
 * Parses one entry of an assignment or commit: `[partition, offset]`, `[partition, "beginning"]`, or just a partition.
 */
const readStart = (one: unknown): readonly [string, StartOffset] => {
  if (!Array.isArray(one)) return [toPartitionName(one), undefined]
  return [toPartitionName(one[0]), one[1] === 'beginning' ? one[1] : readOffset(one[1])]
}

const readSend = (partition: unknown, given: unknown): SendCall => {
  const [offset, message] = Array.isArray(given) ? given : [undefined, given]
  return {
    kind: 'send',
    partition: toPartitionName(partition),
    message: primitive(message),
    offset: readOffset(offset),
  }
}

const readPoll = ([field, messages]: readonly [string, unknown]): PollResult => ({
  kind: 'poll',
  partition: toPartitionName(fieldNames.back(field)),
  messages: readList(messages ?? [])
    .map(readList)
    .map(([offset, message]) => [readOffset(offset), primitive(message)]),
})
