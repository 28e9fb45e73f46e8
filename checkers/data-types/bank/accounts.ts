/** Extracts the accounts from a bank history: when each was opened, and which balances each read returned. */

import { FAIL, type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { UnsupportedOperationError } from '../../core/model.ts'
import { unexpectedOperationError } from '../../shared/define-checker.ts'
import { listPossibleFieldNames } from '../../shared/key-names.ts'
import type { ResourceMeter } from '../../shared/limits.ts'

/** Balances by account; null if the read returned no balance for the account. */
export type Balances = ReadonlyMap<string, number | null>

export interface BalanceRead {
  /** The history positions of the read's invocation (`position`) and completion (`end`). */
  readonly position: number
  readonly end: number
  readonly balances: Balances
  readonly total: number
}

/** An account that a client opened: its opening balance, and the history positions from which it may and must exist. */
export interface Account {
  readonly balance: number
  /** The account may exist from this position on. This is the invocation of its first `open`, ignoring failed ones. */
  readonly from: number
  /**
   * The account must exist from this position on, because by then its `open` was acknowledged or a read had returned
   * it.
   */
  known: number
}

export interface Accounts {
  /** The opened accounts, by name. Empty if there is no `open` or all failed; the accounts then predate the history. */
  readonly opened: ReadonlyMap<string, Account>
  /**
   * Maps each recipient of a transfer to the position of the first transfer to that account, ignoring failed transfers.
   */
  readonly credited: ReadonlyMap<string, number>
  readonly reads: readonly BalanceRead[]
}

/**
 * Collects the opened accounts, the recipients of transfers and the successful reads. O(total length of the reads).
 * @throws UnsupportedOperationError
 */
export const readAccounts = (history: History, meter: ResourceMeter): Accounts => {
  const { type, process, partner, f } = history.columns
  const opened = new Map<string, Account>()
  const credited = new Map<string, number>()
  const reads: BalanceRead[] = []
  for (let position = 0; position < history.length; position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS) continue
    meter.step()
    const name = history.fs[f[position]!]!
    if (name !== 'read' && name !== 'transfer' && name !== 'open')
      throw unexpectedOperationError(history, position, '"read", "transfer" or "open"')
    const end = partner[position]!
    const outcome = end === NONE ? NONE : type[end]!
    if (outcome === FAIL) continue
    if (name === 'open') openAccounts(history, opened, position, outcome === OK ? end : history.length)
    else if (name === 'transfer') {
      for (const to of listReceivers(history.columns.value.at(position)))
        if (!credited.has(to)) credited.set(to, position)
    } else if (outcome === OK) {
      const balances = readBalances(history, end)
      reads.push({ position, end, balances, total: sumBalances(balances.values()) })
    }
  }
  for (const { balances, end } of reads)
    for (const [name, balance] of balances) {
      const account = opened.get(name)
      if (account !== undefined && balance !== null) account.known = Math.min(account.known, end)
    }
  return { opened, credited, reads }
}

/**
 * Records the accounts that the `open` invoked at `position` creates.
 * @param known the position of its acknowledgement, or the length of the history if it was never acknowledged
 */
const openAccounts = (history: History, opened: Map<string, Account>, position: number, known: number): void => {
  for (const [name, given] of readBalances(history, position)) {
    const balance = given ?? 0
    const before = opened.get(name)
    if (before === undefined) opened.set(name, { balance, from: position, known })
    else if (before.balance === balance) before.known = Math.min(before.known, known)
    else
      throw new UnsupportedOperationError(
        `operation ${history.columns.index[position]}: opens ${name} with ${balance}, and operation ` +
          `${history.columns.index[before.from]} with ${before.balance}: expected one opening balance`,
      )
  }
}

/** Parses balances from an object, or from a list if the accounts are numbered from 0. Null means no accounts. */
const readBalances = (history: History, position: number): Balances => {
  const value = history.columns.value.at(position) ?? {}
  const entries = typeof value === 'object' ? Object.entries(value) : undefined
  if (entries?.every(([, balance]) => balance === null || typeof balance === 'number'))
    return new Map(entries as [string, number | null][])
  const { index } = history.columns
  throw new UnsupportedOperationError(
    `operation ${index[position]}: value ${JSON.stringify(value)}: expected balances by account`,
  )
}

/** Returns the JSON field names under which the recipient of a transfer may appear in a read. */
const listReceivers = (value: unknown): readonly string[] => {
  const to = typeof value === 'object' && value !== null && 'to' in value ? value.to : undefined
  return typeof to === 'string' || typeof to === 'number' ? listPossibleFieldNames(to) : []
}

export const sumBalances = (balances: Iterable<number | null>): number => {
  let total = 0
  for (const balance of balances) total += balance ?? 0
  return total
}
