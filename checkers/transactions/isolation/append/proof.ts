/** Verifies a list-append dependency from the transactions alone, independently of the code that inferred it. */
import { OK } from '../../../core/history/history.ts'
import { RW, WR } from '../../../shared/relations.ts'
import { APPEND, ofKind, READ, readCodes, SCALAR, type Transactions } from '../columns.ts'
import type { Step } from '../paths.ts'

/**
 * Whether the dependency holds. O(reads of the key) if an append was never read.
 * @param witnesses transactions whose reads show the order of the appends
 */
export const provesAppend = (
  transactions: Transactions,
  { from, to, relation }: Step,
  witnesses: readonly number[],
): boolean => {
  const { value, key } = transactions
  return ofKind(transactions, relation === WR ? from : to, APPEND).some((append) => {
    const [code, place] = [value[append]!, key[append]!]
    if (relation === WR)
      return listsOf(transactions, to, place).some((list) => list.at(-1) === code)
    const shown = witnesses.flatMap((one) => listsOf(transactions, one, place))
    const behind = (before: number | undefined, own: readonly Int32Array[]): boolean =>
      shown.some((list) => list.includes(code))
        ? shown.some((list) => stands(list, before, list.indexOf(code)))
        : (before === undefined || [...shown, ...own].some((list) => list.includes(before))) &&
          isUnread(transactions, place, code)
    if (relation === RW) {
      const lists = listsOf(transactions, from, place)
      return lists.some((list) => !list.includes(code) && behind(list.at(-1), [list]))
    }
    return ofKind(transactions, from, APPEND).some(
      (first) => key[first] === place && first !== append && behind(value[first]!, []),
    )
  })
}

/** Whether `code` occurs in the list before index `place`. An undefined `code` precedes every element. */
const stands = (list: Int32Array, code: number | undefined, place: number): boolean =>
  place >= 0 && (code === undefined || (list.includes(code) && list.indexOf(code) < place))

/** The lists that a transaction read from key `place`. Empty unless the transaction is ok. */
const listsOf = (transactions: Transactions, one: number, place: number): Int32Array[] =>
  transactions.outcome[one] === OK
    ? ofKind(transactions, one, READ)
        .filter((read) => transactions.key[read] === place)
        .map((read) => readCodes(transactions, read))
    : []

/** Whether no ok transaction read the element `code` from key `place`. */
const isUnread = (transactions: Transactions, place: number, code: number): boolean => {
  const { size, first, end, kind, outcome, key, length, value, names } = transactions
  const looked = new Map<number, number>()
  for (let one = 0; one < size; one++) {
    if (outcome[one] !== OK) continue
    for (let at = first[one]!; at < end[one]!; at++) {
      if (kind[at] !== READ || key[at] !== place || length[at] === SCALAR) continue
      const known = looked.get(value[at]!) ?? 0
      if (length[at]! <= known) continue
      if (names.lists.codes(value[at]!, length[at]!).includes(code, known)) return false
      looked.set(value[at]!, length[at]!)
    }
  }
  return true
}
