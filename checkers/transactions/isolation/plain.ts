/**
 * Some Jepsen workloads record plain `read` and `write` operations, but our checkers for them take transactions. This
 * module converts each such operation to a transaction.
 */
import { type EventInput, History, INVOKE, type Key, NEMESIS, type Operation } from '../../core/history/history.ts'
import { TRANSACTION } from '../../core/history/values.ts'
import { UnsupportedOperationError } from '../../core/model.ts'
import { keyNames } from '../../shared/key-names.ts'

export type MicroOperation = readonly [f: 'r' | 'w', key: Key, value: unknown]

/** Whether the history has only plain operations such as `read` and `write`, and no transactions. */
export const hasOnlyPlainOperations = ({ fs, length, columns: { value } }: History): boolean =>
  !fs.includes('txn') && !value.kind.subarray(0, length).includes(TRANSACTION)

/**
 * Converts each client operation to a `txn` without a key. Indexes and times are preserved. O(events +
 * micro-operations)
 */
export const asTransactions = (
  history: History,
  stepsOf: (operation: Operation, position: number) => readonly MicroOperation[],
): History => {
  const { type, process, partner } = history.columns
  const steps = new Map<number, readonly MicroOperation[]>()
  const events: EventInput[] = []
  for (let position = 0; position < history.length; position++) {
    const { key: _, ...event } = history.event(position)
    if (process[position] === NEMESIS) events.push(event)
    else {
      const start = type[position] === INVOKE ? position : partner[position]!
      const value = steps.get(start) ?? stepsOf(history.operation(start), start)
      steps.set(start, value)
      events.push({ ...event, f: 'txn', value })
    }
  }
  return History.from(events)
}

/**
 * The rows that a read returned, or undefined if it is not ok.
 * @throws UnsupportedOperationError if its value is not a list
 */
export const parseReadRows = ({ invoke, completion, outcome }: Operation): readonly unknown[] | undefined => {
  if (outcome !== 'ok') return undefined
  if (Array.isArray(completion!.value)) return completion!.value
  throw new UnsupportedOperationError(`the read ${invoke.index} completed without a list of rows`)
}

/** Converts any value to a row key. */
export const toRowKey = (value: unknown): Key => keyNames.of(value)

/** The error for an operation with an unexpected `f`. */
export const unexpectedPlainOperation = (
  { invoke: { index, f } }: Operation,
  expected: string,
): UnsupportedOperationError =>
  new UnsupportedOperationError(`operation ${index}: f ${JSON.stringify(f)}: expected ${expected}`)
