/** What a history of transfers tells about its accounts: which there are from when on, and what reads showed of them. */

import { FAIL, type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { NotInModel } from '../../core/model.ts'
import { unexpectedOperation } from '../../shared/define-checker.ts'
import { fieldsOf } from '../../shared/key-names.ts'
import type { Meter } from '../../shared/limits.ts'

/** By account; null where a read told that there is none. */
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
  /** It may be there from here on: the first invocation of an `open` with it that did not fail. */
  readonly from: number
  /** It is there from here on: the first acknowledgement, or the end of the first read that showed it. */
  known: number
}

export interface Accounts {
  /** Empty where a history has no `open` that may have happened: its accounts were there before. */
  readonly opened: ReadonlyMap<string, Account>
  /** Accounts that money was sent to, with the first invocation that may have done so. */
  readonly credited: ReadonlyMap<string, number>
  readonly reads: readonly Read[]
}

/** O(the length of all reads). @throws NotInModel */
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
      throw unexpectedOperation(history, position, '"read", "transfer" or "open"')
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

/** @param known where the `open` was acknowledged; behind the history where it was not */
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

/** By account, from an object or, for accounts that are numbered from 0 on, a list; nothing was there for null. */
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

/** The names that the account may have to which money is sent. */
const listReceivers = (value: unknown): readonly string[] => {
  const to = typeof value === 'object' && value !== null && 'to' in value ? value.to : undefined
  return typeof to === 'string' || typeof to === 'number' ? fieldsOf(to) : []
}

export const sum = (balances: Iterable<number | null>): number => {
  let total = 0
  for (const balance of balances) total += balance ?? 0
  return total
}
