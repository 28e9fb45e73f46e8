/**
 * Looks up the operations that prove an anomaly, by the `index` values that the checker reported, and the faults and
 * leader changes around them. This is enough to verify the violation by hand.
 */

import type { History, Operation } from '../../checkers/core/history/history.ts'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import { hasNoResult } from '../../checkers/data-types/invariants/calls.ts'
import { INVARIANT_PREFIX } from '../contracts/outcome.ts'
import type { FoundAnomaly } from '../contracts/run.ts'
import { lowerBound } from './numbers.ts'
import { formatAssignment, formatPoll, narrowPolls } from './polls.ts'
import type { RunEvents } from './run-events.ts'
import { formatDuration, formatSeconds, formatValue, pluralize, printableLine } from './text.ts'
import { findProofRelevantParts, formatTransaction, type ProofRelevantParts } from './transactions.ts'

/** One operation as reports show it; texts are printable lines, empty if unknown. */
export type OperationView = Omit<ReturnType<typeof operationView>, 'shortValue'> & {
  readonly shortValue?: string | undefined
}

export type Proof = ReturnType<typeof buildProof>

/** Leader changes this long before or after a proof count as related to it. */
const BEFORE_NS = 2e9
const AFTER_NS = 5e9

const LABEL_WIDTH = 40

/**
 * Builds an anomaly's proof with at most `limit` operations and about `width` characters per value. `stuck` is the
 * `index` of the operation that cannot be linearized, if known.
 */
export const buildProof = (
  history: History,
  anomaly: FoundAnomaly,
  events: RunEvents,
  { limit, width, stuck }: { readonly limit: number; readonly width: number; readonly stuck?: number | undefined },
) => {
  const all = [...new Set(anomaly.ops)].sort((a, b) => a - b).flatMap((index) => operationAt(history, index) ?? [])
  const isOfTest = anomaly.checker.startsWith(INVARIANT_PREFIX) || anomaly.checker === 'actions'
  const wrong =
    all.find(({ invoke }) => invoke.index === stuck) ??
    all.findLast(({ invoke }) => anomaly.checker === INVARIANT_PREFIX + invoke.f) ??
    // In a proof of silence, the answer is the one operation that was right.
    (anomaly.type === 'no-progress' ? undefined : findWrongRead(all)) ??
    (BLAMES_LAST.includes(anomaly.type) ? all.at(-1) : undefined) ??
    (isOfTest && anomaly.type === 'nonlinearizable' ? findLastToEnd(all) : undefined)
  // When truncating the proof, always keep the contradicting operation and the last operation (often the final read).
  const chosen = new Set([...new Set([wrong ?? all.at(-1), all.at(-1), ...all])].slice(0, limit))
  const shown = narrowPolls(all.filter((one) => chosen.has(one)))
  const operations = shown.map((operation) => {
    const view = isOfTest
      ? actionView(history, operation, width)
      : operationView(history, operation, width, findProofRelevantParts(operation, shown, anomaly))
    if (view.index !== wrong?.invoke.index) return view
    // A result of null is left out as a rule, but here it is the wrong answer.
    if (hasNullResult(operation)) return { ...view, value: formatNullResult(operation, width), shortValue: undefined }
    const element = pointAtElement(operation, all, anomaly)
    return element === undefined ? view : { ...view, value: element, shortValue: element }
  })
  // An anomaly such as a crash has a time instead of operations.
  const moment = anomaly.time === undefined ? [] : [anomaly.time]
  const first = Math.min(...moment, ...all.map(({ invoke }) => invoke.time))
  const last = Math.max(...moment, ...all.map(({ invoke, completion }) => completion?.time ?? invoke.time))
  // Include every fault from the first invocation to the last completion. The fault that loses a write often starts
  // after the write is acknowledged and heals before the next read.
  const active = events.faults.filter(({ fromNs, toNs }) => fromNs <= last && toNs >= first)
  const isQuiet = active.every(({ hasEffect }) => !hasEffect) && all.length + moment.length > 0
  return {
    anomaly,
    /** The operations in invocation order. A truncated proof has the first few, the contradicting one and the last. */
    operations,
    /** The `index` of the operation that contradicts the others, if a single one does. */
    wrong: wrong?.invoke.index,
    /** The number of decimals needed to tell the operations' start and end times apart. */
    digits: digitsFor(operations),
    /** False if the operations' times are only positions in a guessed order. */
    hasRealTime: history.hasRealTime,
    /** How many operations the checker named. */
    total: all.length,
    /** From the earliest active fault or operation to the end of the last operation, in ns. */
    span: [Math.min(first, ...active.map(({ fromNs }) => fromNs)), last] as const,
    active,
    /** If none of them took effect: the last fault before the first operation that did. */
    lastBefore: isQuiet ? events.faults.findLast(({ toNs, hasEffect }) => toNs < first && hasEffect) : undefined,
    /** Leader changes during or near the proof or its active faults. */
    leaderChanges: events.leaderChanges.filter(
      ({ timeNs }) =>
        (first - BEFORE_NS <= timeNs && timeNs <= last + AFTER_NS) ||
        active.some(({ fromNs, toNs }) => fromNs <= timeNs && timeNs <= toNs + AFTER_NS),
    ),
  }
}

/** Anomalies whose proof ends with the contradicting operation, whatever that operation's `f` is. */
const BLAMES_LAST = ['stale-read', 'lost', 'duplicated', 'phantom', 'read-your-writes']

/** Operations that only observe the system's state. */
const READ = /^(read|get|poll|scan|dequeue|drain|contains|peek)$/

/**
 * Returns the successful read that completed last. A proof is minimal, so that read contradicts the other operations.
 */
const findWrongRead = (operations: readonly Operation[]): Operation | undefined =>
  findLastToEnd(operations.filter(({ invoke }) => READ.test(invoke.f)))

const findLastToEnd = (operations: readonly Operation[]): Operation | undefined =>
  operations
    .filter(({ outcome }) => outcome === 'ok')
    .toSorted((a, b) => a.completion!.index - b.completion!.index)
    .at(-1)

/** A list of this length fits into a table. */
const SHORT_LIST = 4

/**
 * Describes a read by the anomaly's element that it lacks, repeats or should not have, because nobody can spot that in
 * a list of thousands.
 */
const pointAtElement = (
  { completion }: Operation,
  all: readonly Operation[],
  { elements = [] }: FoundAnomaly,
): string | undefined => {
  const read = completion?.value
  if (!Array.isArray(read)) return undefined
  const isWritten = (element: unknown) => all.some(({ invoke }) => invoke.value === element)
  const element = elements.find(isWritten) ?? elements[0]
  const count = read.filter((item) => item === element).length
  if (count === 0 ? !isWritten(element) : read.length <= SHORT_LIST) return undefined
  const name = formatValue(element, 24)
  const told = [`without ${name}`, `with ${name}`, `${name} twice`][count] ?? `${name} ${count} times`
  return `${told} (${pluralize(read.length, 'item')})`
}

const digitsFor = (operations: readonly OperationView[]): number => {
  const ends = new Set(operations.flatMap(({ fromNs, toNs }) => [fromNs, toNs ?? fromNs]))
  const areDistinct = (digits: number) => new Set([...ends].map((ns) => formatSeconds(ns, digits))).size === ends.size
  return [3, 4, 5].find(areDistinct) ?? 6
}

/** The operation whose invocation has this `index`. O(log events). */
export const operationAt = (history: History, index: number): Operation | undefined => {
  const place = lowerBound(history.columns.index, index)
  if (history.columns.index[place] !== index) return undefined
  const { type, process } = history.event(place)
  return type === 'invoke' && process !== 'nemesis' ? history.operation(place) : undefined
}

const hasNullResult = ({ outcome, completion }: Pick<Operation, 'outcome' | 'completion'>): boolean =>
  outcome === 'ok' && completion!.value == null

/** The input alone would look like the result. */
const formatNullResult = ({ invoke }: Pick<Operation, 'invoke'>, width: number): string =>
  invoke.value == null ? 'null' : `${formatValue(invoke.value, width)} → null`

/** Formats an operation, truncating its value to about `width` characters. */
export const operationView = (
  history: History,
  { invoke, completion, outcome }: Operation,
  width: number,
  focus?: ProofRelevantParts,
) => ({
  index: invoke.index,
  process: invoke.process as number,
  f: printableLine(invoke.f, 48),
  key: invoke.key === undefined ? '' : printableLine(String(invoke.key), 24),
  // A read is invoked with null; a write may complete without a value.
  value:
    READ.test(invoke.f) && hasNullResult({ outcome, completion })
      ? formatNullResult({ invoke }, width)
      : valueText(invoke.f, completion?.value ?? invoke.value, width, focus),
  /** A transaction's value, shortened for the labels of drawings. Undefined for other operations. */
  shortValue: formatTransaction(completion?.value ?? invoke.value, LABEL_WIDTH, focus),
  outcome,
  error: printableLine(completion?.error ?? '', 80),
  /** The node that served the operation if the client reported it, and otherwise the client's own node. */
  node: printableLine(completion?.servedBy ?? invoke.node ?? completion?.node ?? '', 24),
  /** False if the history has no timestamps. `fromNs` and `toNs` then only give the order of events. */
  isTimed: history.timed,
  fromNs: invoke.time,
  /** The completion time. Undefined if the operation never completed. */
  toNs: completion?.time,
})

/**
 * Like `operationView`, with both the input and the result, because the result of a user's action does not repeat its
 * input.
 */
export const actionView = (history: History, operation: Operation, width: number): OperationView => {
  const { invoke, completion, outcome } = operation
  if (READ.test(invoke.f) && hasNullResult(operation) && !hasNoResult(history, invoke.f))
    return operationView(history, operation, width)
  const result = outcome === 'ok' ? completion!.value : null
  // The answer to a step of a visit also has notes for the search.
  const { $uses, $hasIdempotencyKey, $earlierWrites, ...answer } = fieldsOf(result)
  const parts = [invoke.value, $uses || $hasIdempotencyKey || $earlierWrites ? answer : result].filter(
    (part) => part != null,
  )
  const value = parts.map((part) => formatValue(part, Math.floor(width / parts.length))).join(' → ')
  return { ...operationView(history, operation, width), value }
}

/** The columns of a table of operations, on the console and on the page. */
export const operationHeaders: readonly string[] = ['time s', 'process', 'f', 'key', 'value', 'outcome', 'node', 'took']

/** The cells for times are empty if the history has no timestamps. Tables omit empty columns. */
export const formatOperationCells = (
  { isTimed, fromNs, toNs, process, f, key, value, outcome, error, node }: OperationView,
  digits: number,
): readonly string[] => [
  isTimed ? formatSeconds(fromNs, digits) : '',
  String(process),
  f,
  key,
  value,
  error === '' ? outcome : `${outcome}: ${error}`,
  node,
  toNs === undefined ? 'never' : isTimed ? formatDuration((toNs - fromNs) / 1e6) : '',
]

const valueText = (f: string, value: unknown, width: number, focus?: ProofRelevantParts): string => {
  const text = f === 'assign' ? formatAssignment(value) : formatPoll(value)
  if (text !== undefined) return printableLine(text, width)
  return formatTransaction(value, width, focus) ?? formatValue(value, width)
}
