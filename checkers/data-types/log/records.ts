/**
 * Reads the calls of a log in the form of Jepsen's Kafka tests: `["send", partition, message]`, which completes with
 * `[offset, message]` if the offset is known, and `["poll"]`, which completes with `{partition: [[offset, message], …]}`.
 */
import { type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { NotInModel, type Primitive, primitive } from '../../core/model.ts'
import { unexpectedOperation } from '../../shared/define-checker.ts'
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
  readonly messages: readonly (readonly [offset: number, message: Primitive])[]
}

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
  readonly offsets: ReadonlyMap<string, number | undefined>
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
      throw unexpectedOperation(history, position, names.join(', '))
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
  const list = value.at(outcome === OK ? end : start)
  const answers = end === NONE ? undefined : value.at(end)
  const operation = { start, end, process: process[start]!, type: outcome, f: name }
  const fail = (): never => {
    throw new NotInModel(
      `operation ${history.columns.index[start]}: value ${JSON.stringify(list)}: expected the calls of a log`,
    )
  }
  if (name === 'crash' || name === 'subscribe')
    return { ...operation, parts: [], offsets: new Map() }
  if (!Array.isArray(list)) return fail()
  if (name === 'assign' || name === 'commit')
    return { ...operation, parts: [], offsets: new Map(list.map(readStart)) }
  const parts = list.flatMap((part: unknown, at): readonly (Sent | Polled)[] => {
    if (!Array.isArray(part)) return fail()
    if (part[0] === 'send') return [readSend(part)]
    if (part[0] !== 'poll') return fail()
    const polled: unknown = Array.isArray(answers) ? answers[at]?.[1] : undefined
    if (!isMap(polled)) return []
    const arePairs = (some: unknown) => Array.isArray(some) && some.every(Array.isArray)
    return Object.values(polled).every(arePairs) ? Object.entries(polled).map(readPoll) : fail()
  })
  return { ...operation, parts, offsets: new Map() }
}

const isMap = (value: unknown): value is object => typeof value === 'object' && value !== null

/** `[partition, offset]`, or a partition alone, from an offset that is not known. */
const readStart = (one: unknown): readonly [string, number | undefined] =>
  Array.isArray(one) ? [String(one[0]), Number(one[1])] : [String(one), undefined]

const readSend = ([, partition, given]: readonly unknown[]): Sent => {
  const [offset, message] = Array.isArray(given) ? given : [undefined, given]
  return {
    kind: 'send',
    partition: String(partition),
    message: primitive(message),
    offset: typeof offset === 'number' ? offset : undefined,
  }
}

const readPoll = ([partition, messages]: readonly [string, unknown]): Polled => ({
  kind: 'poll',
  partition,
  messages: (messages as readonly (readonly [number, unknown])[]).map(([offset, message]) => [
    offset,
    primitive(message),
  ]),
})
