/**
 * Reads the calls of a log in the form of Jepsen's Kafka tests: `["send", partition, message]`, which completes with
 * `[offset, message]` if the offset is known, and `["poll"]`, which completes with `{partition: [[offset, message], …]}`.
 * A completion may add `["rebalance", [partition, …]]`: the consumer group gave or took these partitions meanwhile.
 */
import { type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { NotInModel, type Primitive, primitive } from '../../core/model.ts'
import { unexpectedOperationError } from '../../shared/define-checker.ts'
import { fieldNames, keyNames } from '../../shared/key-names.ts'
import type { Meter } from '../../shared/limits.ts'

export interface Sent {
  readonly kind: 'send'
  readonly partition: string
  readonly message: Primitive
  readonly offset: number | undefined
}

export interface Polled {
  readonly kind: 'poll'
  readonly partition: string
  readonly messages: readonly (readonly [offset: number | undefined, message: Primitive])[]
}

/** An offset, the beginning of the partition, or undefined for the client's current position. */
export type Start = number | 'beginning' | undefined

/** One client operation, in the order of the completions. */
export interface LogOperation {
  /** The position of the invocation. */
  readonly start: number
  /** The position of the completion, or NONE. */
  readonly end: number
  readonly process: number
  readonly type: number
  readonly f: string
  /** Sends, and what polls returned, also in a transaction that did not commit. */
  readonly parts: readonly (Sent | Polled)[]
  /** The partitions and offsets of an `assign` or a `commit`. */
  readonly offsets: ReadonlyMap<string, Start>
  readonly rebalanced: readonly string[]
}

const names = ['assign', 'subscribe', 'send', 'poll', 'commit', 'txn', 'crash']

/** All operations: those without a completion first, then the others as they completed. @throws NotInModel */
export const readOperations = (history: History, meter: Meter): readonly LogOperation[] => {
  const { type, process, f, partner } = history.columns
  const open: LogOperation[] = []
  const completed: LogOperation[] = []
  for (let position = 0; position < history.length; position++) {
    meter.step()
    if (process[position] === NEMESIS) continue
    const isInvoked = type[position] === INVOKE
    if (isInvoked && partner[position] !== NONE) continue
    // Jepsen records the state of Kafka's partitions with this operation.
    if (history.fs[f[position]!] === 'debug-topic-partitions') continue
    if (!names.includes(history.fs[f[position]!]!))
      throw unexpectedOperationError(history, position, names.join(', '))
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
  const asked = value.at(start)
  const answered = end === NONE ? undefined : value.at(end)
  try {
    if (name === 'assign' || name === 'commit') {
      const list = readList((outcome === OK ? answered : undefined) ?? asked ?? [])
      return { ...operation, offsets: new Map(list.map(readStart)) }
    }
    const calls = (outcome === OK ? readList(answered) : mergeCalls(asked, answered)).map(readList)
    const rebalances = calls.filter(([kind]) => kind === 'rebalance')
    return {
      ...operation,
      parts: calls.flatMap(readCall),
      rebalanced: rebalances.flatMap(([, partitions]) => readList(partitions).map(nameOf)),
    }
  } catch (error) {
    if (!(error instanceof NotInModel)) throw error
    const shown = JSON.stringify(Array.isArray(answered) ? answered : asked)
    throw new NotInModel(
      `operation ${history.columns.index[start]}: value ${shown}: expected ${error.message}`,
    )
  }
}

const CALLS = 'the calls of a log'

const readList = (value: unknown): readonly unknown[] => {
  if (Array.isArray(value)) return value
  throw new NotInModel(CALLS)
}

/** Merges the calls of a failed or indeterminate operation with its completion, which has partial results or an error. */
const mergeCalls = (asked: unknown, answered: unknown): readonly unknown[] => {
  const results = Array.isArray(answered) && answered.every(Array.isArray) ? answered : []
  return [...results, ...readList(asked).slice(results.length)]
}

const readCall = ([kind, first, second]: readonly unknown[]): readonly (Sent | Polled)[] => {
  if (kind === 'send') return [readSend(first, second)]
  if (kind === 'rebalance') return []
  if (kind !== 'poll' || typeof (first ?? {}) !== 'object') throw new NotInModel(CALLS)
  return Object.entries(first ?? {}).map(readPoll)
}

/** JSON has only strings as the keys of a poll, so partition 1 is partition "1". */
const nameOf = (partition: unknown): string =>
  String(typeof partition === 'object' ? keyNames.of(partition) : partition)

const readOffset = (offset: unknown): number | undefined => {
  if (offset === null || offset === undefined) return undefined
  if (typeof offset === 'number') return offset
  throw new NotInModel('a number as the offset')
}

/** `[partition, offset]`, `[partition, "beginning"]`, or a partition alone. */
const readStart = (one: unknown): readonly [string, Start] => {
  if (!Array.isArray(one)) return [nameOf(one), undefined]
  return [nameOf(one[0]), one[1] === 'beginning' ? one[1] : readOffset(one[1])]
}

const readSend = (partition: unknown, given: unknown): Sent => {
  const [offset, message] = Array.isArray(given) ? given : [undefined, given]
  return {
    kind: 'send',
    partition: nameOf(partition),
    message: primitive(message),
    offset: readOffset(offset),
  }
}

const readPoll = ([field, messages]: readonly [string, unknown]): Polled => ({
  kind: 'poll',
  partition: nameOf(fieldNames.back(field)),
  messages: readList(messages ?? [])
    .map(readList)
    .map(([offset, message]) => [readOffset(offset), primitive(message)]),
})
