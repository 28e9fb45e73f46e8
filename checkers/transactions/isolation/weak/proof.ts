/**
 * Minimizes the transactions of a finding, searches them again, and names the anomaly after the weakest level that they
 * violate.
 */
import { unlimited } from '../../../core/checker.ts'
import { OK } from '../../../core/history/history.ts'
import { NONE } from '../../../core/history/typed-arrays.ts'
import { Meter } from '../../../shared/limits.ts'
import { IMPLIED, PROCESS, WR, WW } from '../../../shared/relations.ts'
import { OrderConstraints } from '../../../weak-consistency/causality/implied.ts'
import {
  findPath,
  INITIAL,
  type Step,
  stepsAlong,
} from '../../../weak-consistency/causality/session-history.ts'
import type { Transactions } from '../columns.ts'
import type { DataType } from '../initial.ts'
import { minimizeTransactions, restrictTransactions } from '../minimize-transactions.ts'
import { implies, type Level, writesTo } from './dependencies.ts'
import { precedenceOf } from './precedence.ts'
import { type Finding, search, type WeakSearchResult } from './search.ts'

export interface Proof {
  readonly type: string
  /** The weakest level that the proof violates. */
  readonly level: Level
  readonly found: WeakSearchResult
  readonly finding: Finding
  /** By implied step: the path by which its reader had seen the step's `from` transaction. */
  readonly seen: ReadonlyMap<Step, readonly Step[]>
}

/** Larger findings are not minimized, because each attempt to remove a transaction costs a full search. */
const FEW = 100

/** Takes a few rounds of O(m) searches over m transactions. If m is large or a limit is reached, the proof is not minimal. */
export const proofOf = (
  found: WeakSearchResult,
  finding: Finding,
  type: DataType,
  level: Level,
  meter: Meter,
): Proof => {
  const all = found.dependencies.transactions
  let kept = restrictTransactions(all, involved(found, finding, level), type)
  const breaks = (some: Transactions): boolean =>
    search(some, level, new Meter(unlimited)).total > 0
  const isWrong = (less: Transactions): boolean => {
    meter.poll()
    return breaks(less)
  }
  // If lists contradict each other, the order of appends also depends on transactions that the finding does not name.
  if (!breaks(kept)) kept = all
  if (kept.size <= FEW) kept = minimizeTransactions(kept, type, isWrong)
  return named(kept, level)
}

/** Each level follows the levels that it implies, and has its anomaly type. Undefined means that Adya's name is used. */
const weakest: readonly (readonly [Level, string | undefined])[] = [
  [{ view: 'read-committed', sessions: false }, undefined],
  [{ view: 'monotonic-atomic-view', sessions: false }, 'observed-transaction-vanishes'],
  [{ view: 'read-atomic', sessions: false }, 'fractured-read'],
  [{ view: 'read-committed', sessions: true }, undefined],
  [{ view: 'monotonic-atomic-view', sessions: true }, 'observed-transaction-vanishes-process'],
  [{ view: 'read-atomic', sessions: true }, 'fractured-read-process'],
  [{ view: 'causal', sessions: false }, 'causality-violation'],
  [{ view: 'causal', sessions: true }, 'causality-violation-process'],
]

const named = (kept: Transactions, asked: Level): Proof => {
  for (const [level, type] of weakest) {
    if (!implies(asked, level)) continue
    const found = search(kept, level, new Meter(unlimited))
    const [finding] = found.findings
    if (finding === undefined) continue
    const implied = finding.filter(({ relation }) => relation === IMPLIED)
    const seen = new Map(implied.map((step) => [step, chainOf(found, step, level)]))
    return { type: type ?? adya(finding), level, found, finding, seen }
  }
  throw new Error('the minimized transactions no longer violate the isolation level')
}

/** Adya's name for a cycle of wr, ww and process edges. */
const adya = (finding: Finding): string => {
  const relations = new Set(finding.map(({ relation }) => relation))
  const process = relations.delete(PROCESS)
  const name = relations.size === 1 && relations.has(WW) ? 'G0' : 'G1c'
  return process ? `${name}-process` : name
}

/** All transactions that are needed to prove a finding. */
const involved = (found: WeakSearchResult, finding: Finding, level: Level): readonly number[] => {
  const all = new Set<number>()
  for (const step of finding) {
    all.add(step.from)
    if (step.to !== INITIAL) all.add(step.to)
    if (step.relation === WW) for (const reader of readersOf(found, step)) all.add(reader)
    if (step.relation !== IMPLIED) continue
    for (const { from, to, read } of chainOf(found, step, level)) {
      all.add(from)
      all.add(to)
      // // A list read is identified by its last element, so that element's writer is needed too.
      if (read !== NONE) all.add(found.dependencies.source[read]!)
    }
  }
  return [...all].sort((a, b) => a - b)
}

/** The transactions with the longest read of each list that both ends of the step appended to. They show the append order. */
const readersOf = ({ dependencies }: WeakSearchResult, { from, to }: Step): readonly number[] => {
  const { key, length, owner, outcome } = dependencies.transactions
  const longest = new Map<number, number>()
  for (let at = 0; at < owner.length; at++) {
    if (owner[at] === NONE || length[at]! < 1 || outcome[owner[at]!] !== OK) continue
    const known = longest.get(key[at]!)
    if (known !== undefined && length[known]! >= length[at]!) continue
    const both = writesTo(dependencies, from, key[at]!) && writesTo(dependencies, to, key[at]!)
    if (both) longest.set(key[at]!, at)
  }
  return [...longest.values()].map((at) => owner[at]!)
}

/** How the step's reader had seen `from`: by a direct read, or else by the shortest causal path. O(n) */
const chainOf = (
  { dependencies, lists }: WeakSearchResult,
  { from, read }: Step,
  { view }: Level,
): readonly Step[] => {
  const { firstRead, source, transactions } = dependencies
  const to = transactions.owner[dependencies.read[read]!]!
  const shows = (other: number, one: number): boolean =>
    source[other] === one || lists?.shows(other, one) === true
  const end = view === 'monotonic-atomic-view' ? read : firstRead[to + 1]!
  for (let other = firstRead[to]!; other < end; other++)
    if (shows(other, from)) return [{ from, to, relation: WR, read: other }]
  const path = findPath(precedenceOf(dependencies, lists), from, to)
  if (path === undefined) throw new Error(`transaction ${to} has not seen ${from}`)
  const members = path.filter((node) => node < transactions.size)
  return stepsAlong(dependencies, new OrderConstraints(), members, shows)
}
