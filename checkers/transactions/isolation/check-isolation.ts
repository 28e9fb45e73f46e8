/**
 * A checker of transactions at a level of isolation: reads the history in columns, finds all anomalies that there
 * are, and answers for the level. Whatever level is asked for, all anomalies are searched for: they say where the
 * history stands in the whole lattice.
 */
import type { Checker, CheckerPlugin, Verdict } from '../../core/checker.ts'
import { defineChecker, makeVerdict } from '../../shared/define-checker.ts'
import {
  impossible,
  isolationLevels,
  levelNamed,
  standing,
  undecided,
} from '../../shared/isolation-lattice.ts'
import { type Meter, OutOfLimits } from '../../shared/limits.ts'
import { unread } from './accesses.ts'
import { Tally } from './anomaly-tally.ts'
import { bytesOf, type Transactions, transactionsOf } from './columns.ts'
import { findOrders } from './decide/find.ts'
import { checked, type DataType, type Initials } from './initial.ts'
import { findWeak, isDue } from './weak/find.ts'

/** What a search for anomalies leaves open. */
export interface Searched {
  /** Why some anomalies cannot be excluded, where that is so. */
  readonly doubt: string | undefined
  /** Parts of the history that may break more levels than the anomalies that were found; none where all is in order. */
  readonly suspects: readonly (readonly number[])[]
}

/** Searches transactions for all anomalies of a data type and puts them into the tally. @throws OutOfLimits */
export type Search = (transactions: Transactions, tally: Tally, meter: Meter) => Searched

/** A checker of a data type at a level of the lattice; both have one name. */
export const isolation = (
  type: DataType,
  search: Search,
  level: string,
  initials: Initials,
): Checker =>
  defineChecker(type, (history, meter) => {
    const transactions = transactionsOf(history, type, initials)
    meter.hold(bytesOf(transactions))
    const [tally, weak, orders] = [new Tally(), new Tally(), new Tally()]
    let doubt: string | undefined
    let isComplete = false
    const ended = endOf(() => {
      const searched = search(transactions, tally, meter)
      doubt = searched.doubt
      const isClear = tally.found.size + searched.suspects.length === 0 && doubt === undefined
      // Lists tell the order of their versions: where that is no contradiction every level holds. Registers tell less.
      if (isClear && type === 'list-append') return
      if (!isClear || isDue(transactions, level)) findWeak(transactions, type, level, weak, meter)
      const found = [...tally.found.keys(), ...weak.found.keys()]
      isComplete = findOrders(transactions, type, searched.suspects, found, orders, meter)
    })
    return conclude(transactions, [tally, weak, orders], { doubt, ended, isComplete }, level)
  })

/** How a plug-in offers its levels. @param sources from what it may infer the order of versions */
export const isolationAt = <S extends string>(
  type: DataType,
  sources: readonly S[],
  make: (level: string, chosen: readonly S[], initials: Initials) => Checker,
): NonNullable<CheckerPlugin['isolation']> => ({
  ...{ levels: isolationLevels, sources },
  at: (name, chosen, initials = {}) => {
    const level = levelNamed(name)
    const known = sources.filter((source) => chosen.includes(source))
    return level === undefined ? undefined : make(level, known, checked(type, initials))
  },
})

/** Why the limits ended a search before its end: what it had found until then was found. */
const endOf = (find: () => void): string | undefined => {
  try {
    find()
    return undefined
  } catch (error) {
    if (error instanceof OutOfLimits) return error.message
    throw error
  }
}

/** Why more may be wrong than was found: what the history does not tell, and what ended the search. */
interface Open {
  readonly doubt: string | undefined
  readonly ended: string | undefined
  /** Whether an order of commits was searched for at each level that has one. */
  readonly isComplete: boolean
}

/** @param tallies what else speaks against a level is told only where the first one does not */
const conclude = (
  transactions: Transactions,
  tallies: readonly Tally[],
  { doubt, ended, isComplete }: Open,
  level: string,
): Verdict => {
  const found = new Map(tallies.toReversed().flatMap((tally) => [...tally.found]))
  const { not, alsoNot, strongest } = standing(found.keys())
  const words = (levels: readonly string[]): string => levels.join(', ') || 'none'
  const stats = {
    transactions: transactions.size,
    ...Object.fromEntries(found),
    not: words(not),
    alsoNot: words(alsoNot),
    ...(ended === undefined
      ? { strongest: words(strongest) }
      : { strongest: 'none', undecided: words(strongest) }),
  }
  const against = tallies
    .map(({ anomalies }) => anomalies.filter(({ type }) => impossible([type]).has(level)))
    .find((anomalies) => anomalies.length > 0)
  return makeVerdict(
    against ?? [],
    [doubt, ended ?? unsearched(level, found.keys(), isComplete)],
    stats,
    unread(transactions),
  )
}

/** Nothing that was found breaks the level, but nobody has looked for all that might. */
const unsearched = (
  level: string,
  types: Iterable<string>,
  isComplete: boolean,
): string | undefined => {
  const phenomenon = isComplete && level === 'prefix' ? undefined : undecided(level, types)
  if (phenomenon === undefined) return undefined
  return `${phenomenon}, which breaks ${level}, is not searched for, and every stronger level is broken`
}
