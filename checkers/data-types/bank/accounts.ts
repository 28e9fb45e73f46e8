/** Extracts the accounts from a bank history: when each was opened, and which balances each read returned. */

import { FAIL, type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { NotInModel } from '../../core/model.ts'
import { unexpectedOperationError } from '../../shared/define-checker.ts'
import { listFieldNames } from '../../shared/key-names.ts'
import type { Meter } from '../../shared/limits.ts'

/** Balances by account; null if the read returned no balance for the account. */
export type Balances = ReadonlyMap<string, number | null>

export interface Read {
  /** Positions of the invocation and of the completion. */
  readonly position: number
  readonly end: number
  readonly balances: Balances
  readonly total: number
}

/** An account that clients opened, as positions in the history. */
export interface Account {
  readonly balance: number
  /** The account may exist from this position on: the first invocation of an `open` of it that did not fail. */
  readonly from: number
  /** The account must exist from this position on: the first acknowledgement, or the end of the first read that returned it. */
  known: number
}

export interface Accounts {
  /** Empty if no `open` can have taken effect. The accounts then existed before the history began. */
  readonly opened: ReadonlyMap<string, Account>
  /** Accounts that money was sent to, with the first invocation that may have done so. */
  readonly credited: ReadonlyMap<string, number>
  readonly reads: readonly Read[]
}

/** O(total length of the reads). @throws NotInModel */
export const readAccounts = (history: History, meter: Meter): Accounts => {
  const { type, process, partner, f } = history.columns
  const opened = new Map<string, Account>()
  const credited = new Map<string, number>()
  const reads: Read[] = []
  for (let position = 0; position < history.length; position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS) continue
    meter.step()
    const name = history.fs[f[position]!]!
    if (name !== 'read' && name !== 'transfer' && name !== 'open')
      throw unexpectedOperationError(history, position, '"read", "transfer" or "open"')
    const end = partner[position]!
    const outcome = end === NONE ? NONE : type[end]!
    if (outcome === FAIL) continue
    if (name === 'open')
      openAccounts(history, opened, position, outcome === OK ? end : history.length)
    else if (name === 'transfer') {
      for (const to of listReceivers(history.columns.value.at(position)))
        if (!credited.has(to)) credited.set(to, position)
    } else if (outcome === OK) {
      const balances = readBalances(history, end)
      reads.push({ position, end, balances, total: sum(balances.values()) })
    }
  }
  for (const { balances, end } of reads)
    for (const [name, balance] of balances) {
      const account = opened.get(name)
      if (account !== undefined && balance !== null) account.known = Math.min(account.known, end)
    }
  return { opened, credited, reads }
}

/** @param known the position at which the `open` was acknowledged, or the length of the history if it never was */
const openAccounts = (
  history: History,
  opened: Map<string, Account>,
  position: number,
  known: number,
): void => {
  for (const [name, given] of readBalances(history, position)) {
    const balance = given ?? 0
    const before = opened.get(name)
    if (before === undefined) opened.set(name, { balance, from: position, known })
    else if (before.balance === balance) before.known = Math.min(before.known, known)
    else
      throw new NotInModel(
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
  throw new NotInModel(
    `operation ${index[position]}: value ${JSON.stringify(value)}: expected balances by account`,
  )
}

/** The names under which a read may list the recipient of a transfer. */
const listReceivers = (value: unknown): readonly string[] => {
  const to = typeof value === 'object' && value !== null && 'to' in value ? value.to : undefined
  return typeof to === 'string' || typeof to === 'number' ? listFieldNames(to) : []
}

export const sum = (balances: Iterable<number | null>): number => {
  let total = 0
  for (const balance of balances) total += balance ?? 0
  return total
}
