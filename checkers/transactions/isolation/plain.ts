/**
 * Jepsen's workloads write operations on rows as plain reads and writes; the checkers of the same names judge transactions. Here each
 * operation becomes the transaction that it was.
 */
import {
  type EventInput,
  History,
  INVOKE,
  type Key,
  NEMESIS,
  type Operation,
} from '../../core/history/history.ts'
import { TRANSACTION } from '../../core/history/values.ts'
import { NotInModel } from '../../core/model.ts'
import { keyNames } from '../../shared/key-names.ts'

export type MicroOperation = readonly [f: 'r' | 'w', key: Key, value: unknown]

/** Whether operations are plain ones: none is a transaction, or called so. */
export const isPlain = ({ fs, length, columns: { value } }: History): boolean =>
  !fs.includes('txn') && !value.kind.subarray(0, length).includes(TRANSACTION)

/** The same history of transactions without a key, each event with its index and time. O(events + micro-operations) */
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

/** What an ok read completed with, which must be a list; undefined where the read tells nothing. */
export const rowsOf = ({
  invoke,
  completion,
  outcome,
}: Operation): readonly unknown[] | undefined => {
  if (outcome !== 'ok') return undefined
  if (Array.isArray(completion!.value)) return completion!.value
  throw new NotInModel(`the read ${invoke.index} completed without a list of rows`)
}

/** Any value as the key of a row. */
export const rowOf = (value: unknown): Key => keyNames.of(value)

/** An operation that is none of those expected. */
export const strangeOperation = (
  { invoke: { index, f } }: Operation,
  expected: string,
): NotInModel => new NotInModel(`operation ${index}: f ${JSON.stringify(f)}: expected ${expected}`)
