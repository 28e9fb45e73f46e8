/**
 * Verifies a register dependency from the transactions and the chosen sources of version order, independently of the code
 * that inferred it.
 */
import { FAIL, OK } from '../../../core/history/history.ts'
import { RW, WR } from '../../../shared/relations.ts'
import { READ, type Transactions } from '../columns.ts'
import type { Step } from '../paths.ts'
import type { Source } from './order.ts'

/** @param witnesses transactions that show an order of versions */
export const provesWrite = (
  transactions: Transactions,
  chosen: readonly Source[],
  { from, to, relation }: Step,
  witnesses: readonly number[],
): boolean => {
  const all = new Map([from, to, ...witnesses].map((one) => [one, listShown(transactions, one)]))
  return [...all.get(from)!].some(([key, first]) => {
    const second = all.get(to)!.get(key)
    if (second === undefined) return false
    if (relation === WR) return first.wrote !== undefined && first.wrote === second.read
    const before = relation === RW ? first.read : first.wrote
    const after = second.wrote
    if (before === undefined || after === undefined || before === after) return false
    if (before === transactions.beginning.initial[key]) return relation === RW
    if (chosen.includes('wfr-keys') && second.read === before) return true
    const shown = [...all].map(([one, keys]) => ({ one, ...keys.get(key) }))
    const leavers = shown.filter(({ read, wrote }) => (wrote ?? read) === before)
    const finders = shown.filter(({ read, wrote }) => (read ?? wrote) === after)
    return leavers.some(({ one }) =>
      finders.some(({ one: other }) => isBefore(transactions, chosen, one, other)),
    )
  })
}

const isBefore = (
  { outcome, completed, invoked, process }: Transactions,
  chosen: readonly Source[],
  one: number,
  other: number,
): boolean =>
  outcome[one] === OK &&
  completed[one]! < invoked[other]! &&
  (chosen.includes('linearizable-keys') ||
    (chosen.includes('sequential-keys') && process[one] === process[other]))

/** The value codes of a transaction's external read and final write of one register. */
interface Shown {
  readonly read?: number
  readonly wrote?: number
}

/** By register. */
const listShown = (
  { first, end, kind, key, value, outcome }: Transactions,
  one: number,
): ReadonlyMap<number, Shown> => {
  const shown = new Map<number, Shown>()
  if (outcome[one] === FAIL) return shown
  for (let at = first[one]!; at < end[one]!; at++) {
    const known = shown.get(key[at]!)
    if (kind[at] !== READ) shown.set(key[at]!, { ...known, wrote: value[at]! })
    else if (known === undefined && outcome[one] === OK) shown.set(key[at]!, { read: value[at]! })
  }
  return shown
}
