/** Formats transactions, keys and values for anomaly descriptions. */
import { primitive, show } from '../../core/model.ts'
import { getInvocationIndex, getKeyName, NULL_CODE, SCALAR, type TransactionColumns, valueOfCode } from './columns.ts'
import type { WriterIndex } from './writers.ts'

/** How many trailing elements of a list are shown. */
const MAX_SHOWN_ELEMENTS = 8

/** Names a transaction by the index of its invocation, e.g. "operation 12". */
export const operation = (transactions: TransactionColumns, transaction: number): string =>
  `operation ${getInvocationIndex(transactions, transaction)}`

export const formatKey = (transactions: TransactionColumns, key: number): string =>
  String(getKeyName(transactions, key))

/** Formats a single value from its code. */
export const formatValue = (transactions: TransactionColumns, code: number): string =>
  code === NULL_CODE ? 'nil' : show(primitive(valueOfCode(transactions, code)))

/** Formats a list of codes, and omits the start of a long list: "[1 2 3]", "[… 7 8]". */
export const formatList = (transactions: TransactionColumns, codes: ArrayLike<number>): string => {
  const from = Math.max(0, codes.length - MAX_SHOWN_ELEMENTS)
  const elements = Array.from(codes)
    .slice(from)
    .map((code) => formatValue(transactions, code))
  return `[${from > 0 ? '… ' : ''}${elements.join(' ')}]`
}

/** Formats the value or list that a read returned. */
export const formatRead = (transactions: TransactionColumns, read: number): string => {
  const { length, value, names } = transactions
  if (length[read] === SCALAR) return formatValue(transactions, value[read]!)
  return formatList(transactions, names.lists.codes(value[read]!, length[read]!))
}

/** Describes a read, e.g. "operation 4 read x = [1 2]". */
export const describeRead = (transactions: TransactionColumns, read: number): string =>
  `${operation(transactions, transactions.owner[read]!)} read ` +
  `${formatKey(transactions, transactions.key[read]!)} = ${formatRead(transactions, read)}`

/** Converts transaction numbers to the history indexes of their invocations, sorted and without duplicates. */
export const toInvocationIndexes = (transactions: TransactionColumns, of: readonly number[]): readonly number[] =>
  [...new Set(of)].sort((a, b) => a - b).map((one) => getInvocationIndex(transactions, one))

/** Describes the first value that was written twice to one key, if any. A read of such a value has no unique writer. */
export const describeDuplicateWrites = (
  transactions: TransactionColumns,
  writers: WriterIndex,
  verb: 'append' | 'write',
): string | undefined => {
  const [second] = writers.duplicates
  if (second === undefined) return undefined
  const { key, value, owner } = transactions
  const firstWrite = writers.of(key[second]!, value[second]!)
  const first = owner[firstWrite]!
  const [one, other] = [operation(transactions, first), operation(transactions, owner[second]!)]
  const written = `${formatValue(transactions, value[second]!)} to ${formatKey(transactions, key[second]!)}`
  if (firstWrite === second)
    return `${one} ${verb}s ${written}, which began with that: expected every value of a key once`
  return first === owner[second]
    ? `${one} ${verb}s ${written} twice: expected every value of a key once`
    : `${one} and ${other} both ${verb} ${written}: expected every value of a key once`
}

/** How many of the first and last steps of a long cycle are described. */
const [SHOWN_AT_START, SHOWN_AT_END] = [8, 3]

/**
 * Omits the middle of a long list of steps or names. The anomaly's `edges` still has every step.
 * @param more how many extra items to keep at the start
 */
export const elideMiddle = (all: readonly string[], more: number): readonly string[] => {
  const [first, last] = [all.slice(0, SHOWN_AT_START + more), all.slice(-SHOWN_AT_END)]
  const between = all.length - first.length - last.length
  return between <= SHOWN_AT_START ? all : [...first, `… ${between} more …`, ...last]
}
