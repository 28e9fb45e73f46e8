/** Verifies a list-append dependency from the transactions alone, independently of the code that inferred it. */
import { OK } from '../../../core/history/history.ts'
import { RW, WR } from '../../../shared/relations.ts'
import { APPEND, listMicroOperationsOfKind, READ, readCodes, SCALAR, type TransactionColumns } from '../columns.ts'
import type { DependencyEdge } from '../paths.ts'

/**
 * Whether the transactions prove the ww, wr or rw edge. O(reads of the key) if an append was never read.
 * @param witnesses transactions whose reads show the order of the appends
 */
export const provesAppendDependency = (
  transactions: TransactionColumns,
  { from, to, relation }: DependencyEdge,
  witnesses: readonly number[],
): boolean => {
  const { value, key } = transactions
  return listMicroOperationsOfKind(transactions, relation === WR ? from : to, APPEND).some((append) => {
    const [code, listKey] = [value[append]!, key[append]!]
    if (relation === WR) return listsReadBy(transactions, to, listKey).some((list) => list.at(-1) === code)
    const shown = witnesses.flatMap((one) => listsReadBy(transactions, one, listKey))
    const comesAfter = (before: number | undefined, readerLists: readonly Int32Array[]): boolean =>
      shown.some((list) => list.includes(code))
        ? shown.some((list) => occursBefore(list, before, list.indexOf(code)))
        : (before === undefined || [...shown, ...readerLists].some((list) => list.includes(before))) &&
          isUnread(transactions, listKey, code)
    if (relation === RW) {
      const lists = listsReadBy(transactions, from, listKey)
      return lists.some((list) => !list.includes(code) && comesAfter(list.at(-1), [list]))
    }
    return listMicroOperationsOfKind(transactions, from, APPEND).some(
      (first) => key[first] === listKey && first !== append && comesAfter(value[first]!, []),
    )
  })
}

/**
 * Whether the element `code` occurs in the list before `index`. An undefined `code` stands for the start of the list.
 */
const occursBefore = (list: Int32Array, code: number | undefined, index: number): boolean =>
  index >= 0 && (code === undefined || (list.includes(code) && list.indexOf(code) < index))

/** The lists that a transaction read from one key. Empty unless the transaction committed. */
const listsReadBy = (transactions: TransactionColumns, txn: number, listKey: number): Int32Array[] =>
  transactions.outcome[txn] === OK
    ? listMicroOperationsOfKind(transactions, txn, READ)
        .filter((read) => transactions.key[read] === listKey)
        .map((read) => readCodes(transactions, read))
    : []

/** Whether no committed transaction saw the element `code` in the list at `listKey`. */
const isUnread = (transactions: TransactionColumns, listKey: number, code: number): boolean => {
  const { size, first, end, kind, outcome, key, length, value, names } = transactions
  const scannedLength = new Map<number, number>()
  for (let txn = 0; txn < size; txn++) {
    if (outcome[txn] !== OK) continue
    for (let at = first[txn]!; at < end[txn]!; at++) {
      if (kind[at] !== READ || key[at] !== listKey || length[at] === SCALAR) continue
      const known = scannedLength.get(value[at]!) ?? 0
      if (length[at]! <= known) continue
      if (names.lists.codes(value[at]!, length[at]!).includes(code, known)) return false
      scannedLength.set(value[at]!, length[at]!)
    }
  }
  return true
}
