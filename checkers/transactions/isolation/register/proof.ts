/**
 * Verifies a register dependency from the transactions and the chosen sources of version order, independently of the
 * code that inferred it.
 */
import { FAIL, OK } from '../../../core/history/history.ts'
import { RW, WR } from '../../../shared/relations.ts'
import { READ, type TransactionColumns } from '../columns.ts'
import type { DependencyEdge } from '../paths.ts'
import type { VersionOrderSource } from './order.ts'

/**
 * Whether the transactions prove the ww, wr or rw edge.
 * @param witnesses other transactions that show the order of the two versions
 */
export const provesRegisterDependency = (
  transactions: TransactionColumns,
  chosen: readonly VersionOrderSource[],
  { from, to, relation }: DependencyEdge,
  witnesses: readonly number[],
): boolean => {
  const all = new Map([from, to, ...witnesses].map((one) => [one, accessesByRegister(transactions, one)]))
  return [...all.get(from)!].some(([key, first]) => {
    const second = all.get(to)!.get(key)
    if (second === undefined) return false
    if (relation === WR) return first.wrote !== undefined && first.wrote === second.read
    const before = relation === RW ? first.read : first.wrote
    const after = second.wrote
    if (before === undefined || after === undefined || before === after) return false
    if (before === transactions.encodedInitials.initial[key]) return relation === RW
    if (chosen.includes('wfr-keys') && second.read === before) return true
    const shown = [...all].map(([one, keys]) => ({ one, ...keys.get(key) }))
    const endedOnBefore = shown.filter(({ read, wrote }) => (wrote ?? read) === before)
    const startedOnAfter = shown.filter(({ read, wrote }) => (read ?? wrote) === after)
    return endedOnBefore.some(({ one }) =>
      startedOnAfter.some(({ one: other }) => isBefore(transactions, chosen, one, other)),
    )
  })
}

const isBefore = (
  { outcome, completed, invoked, process }: TransactionColumns,
  chosen: readonly VersionOrderSource[],
  one: number,
  other: number,
): boolean =>
  outcome[one] === OK &&
  completed[one]! < invoked[other]! &&
  (chosen.includes('linearizable-keys') || (chosen.includes('sequential-keys') && process[one] === process[other]))

/** The value codes of a transaction's external read and final write of one register. */
interface RegisterAccess {
  readonly read?: number
  readonly wrote?: number
}

/** Maps each register that the transaction accessed to its external read and final write. */
const accessesByRegister = (
  { first, end, kind, key, value, outcome }: TransactionColumns,
  one: number,
): ReadonlyMap<number, RegisterAccess> => {
  const shown = new Map<number, RegisterAccess>()
  if (outcome[one] === FAIL) return shown
  for (let at = first[one]!; at < end[one]!; at++) {
    const known = shown.get(key[at]!)
    if (kind[at] !== READ) shown.set(key[at]!, { ...known, wrote: value[at]! })
    else if (known === undefined && outcome[one] === OK) shown.set(key[at]!, { read: value[at]! })
  }
  return shown
}
