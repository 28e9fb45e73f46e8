/**
 * Turns a violation of a weak level into a small proof. It minimizes the set of transactions, then checks them again to
 * find the weakest level that they violate. That level gives the anomaly its name.
 */
import { unlimited } from '../../../core/checker.ts'
import { OK } from '../../../core/history/history.ts'
import { NONE } from '../../../core/history/typed-arrays.ts'
import { ResourceMeter } from '../../../shared/limits.ts'
import { IMPLIED, PROCESS, WR, WW } from '../../../shared/relations.ts'
import { OrderConstraints } from '../../../weak-consistency/causality/implied.ts'
import {
  findPath,
  INITIAL,
  listProofEdgesAlong,
  type ProofEdge,
} from '../../../weak-consistency/causality/session-history.ts'
import type { TransactionColumns } from '../columns.ts'
import type { DataType } from '../initial.ts'
import { minimizeTransactions, restrictTransactions } from '../minimize-transactions.ts'
import { impliesWeakLevel, type WeakLevel, writesTo } from './dependencies.ts'
import { buildPrecedenceGraph } from './precedence.ts'
import { searchWeakLevel, type WeakLevelViolation, type WeakSearchResult } from './search.ts'

export interface WeakLevelProof {
  readonly type: string
  /** The weakest level that the proof violates. */
  readonly level: WeakLevel
  readonly found: WeakSearchResult
  readonly finding: WeakLevelViolation
  /**
   * For each edge that the level implies: the path that shows how the reader had seen the edge's `from` transaction.
   */
  readonly seen: ReadonlyMap<ProofEdge, readonly ProofEdge[]>
}

/**
 * Violations with more transactions than this are not minimized, because each attempt to remove a transaction costs a
 * full search.
 */
const MAX_MINIMIZED = 100

/**
 * Minimizes a violation and names it. For m transactions, this takes a few rounds of m searches. The proof is not
 * minimal if m is large or a limit is reached.
 */
export const buildWeakLevelProof = (
  found: WeakSearchResult,
  finding: WeakLevelViolation,
  type: DataType,
  level: WeakLevel,
  meter: ResourceMeter,
): WeakLevelProof => {
  const all = found.dependencies.transactions
  let kept = restrictTransactions(all, involvedTransactions(found, finding, level), type)
  const violates = (some: TransactionColumns): boolean =>
    searchWeakLevel(some, level, new ResourceMeter(unlimited)).total > 0
  const isWrong = (subset: TransactionColumns): boolean => {
    meter.poll()
    return violates(subset)
  }
  // If list reads disagree, the order of appends may depend on transactions outside the violation, so start from all
  // transactions.
  if (!violates(kept)) kept = all
  if (kept.size <= MAX_MINIMIZED) kept = minimizeTransactions(kept, type, isWrong)
  return classifyProof(kept, level)
}

/**
 * The weak levels, weakest first, each with the name of the anomaly that violates it. Where the name is undefined, the
 * cycle is called G0 or G1c.
 */
const anomalyNames: readonly (readonly [WeakLevel, string | undefined])[] = [
  [{ view: 'read-committed', sessions: false }, undefined],
  [{ view: 'monotonic-atomic-view', sessions: false }, 'observed-transaction-vanishes'],
  [{ view: 'read-atomic', sessions: false }, 'fractured-read'],
  [{ view: 'read-committed', sessions: true }, undefined],
  [{ view: 'monotonic-atomic-view', sessions: true }, 'observed-transaction-vanishes-process'],
  [{ view: 'read-atomic', sessions: true }, 'fractured-read-process'],
  [{ view: 'causal', sessions: false }, 'causality-violation'],
  [{ view: 'causal', sessions: true }, 'causality-violation-process'],
]

const classifyProof = (kept: TransactionColumns, requested: WeakLevel): WeakLevelProof => {
  for (const [level, type] of anomalyNames) {
    if (!impliesWeakLevel(requested, level)) continue
    const found = searchWeakLevel(kept, level, new ResourceMeter(unlimited))
    const [finding] = found.findings
    if (finding === undefined) continue
    const implied = finding.filter(({ relation }) => relation === IMPLIED)
    const seen = new Map(implied.map((step) => [step, findVisibilityPath(found, step, level)]))
    return { type: type ?? adyaCycleName(finding), level, found, finding, seen }
  }
  throw new Error('the minimized transactions no longer violate the isolation level')
}

/** Adya's name for a cycle of wr, ww and process edges. */
const adyaCycleName = (finding: WeakLevelViolation): string => {
  const relations = new Set(finding.map(({ relation }) => relation))
  const process = relations.delete(PROCESS)
  const name = relations.size === 1 && relations.has(WW) ? 'G0' : 'G1c'
  return process ? `${name}-process` : name
}

/** Lists the transactions that a proof of the violation needs: those on the cycle, and those that justify its edges. */
const involvedTransactions = (
  found: WeakSearchResult,
  finding: WeakLevelViolation,
  level: WeakLevel,
): readonly number[] => {
  const all = new Set<number>()
  for (const step of finding) {
    all.add(step.from)
    if (step.to !== INITIAL) all.add(step.to)
    if (step.relation === WW) for (const reader of findOrderWitnesses(found, step)) all.add(reader)
    if (step.relation !== IMPLIED) continue
    for (const { from, to, read } of findVisibilityPath(found, step, level)) {
      all.add(from)
      all.add(to)
      // Keep the writer of the list's last element too. Without it, the read would have no source in the restricted
      // history.
      if (read !== NONE) all.add(found.dependencies.source[read]!)
    }
  }
  return [...all].sort((a, b) => a - b)
}

/**
 * Finds the transactions whose reads prove a ww edge. For each list that both ends of the edge appended to, that is the
 * transaction with the longest read.
 */
const findOrderWitnesses = ({ dependencies }: WeakSearchResult, { from, to }: ProofEdge): readonly number[] => {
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

/**
 * Finds the path by which a reader saw transaction `from`: a direct read if there is one, otherwise the shortest causal
 * path. O(n)
 */
const findVisibilityPath = (
  { dependencies, lists }: WeakSearchResult,
  { from, read }: ProofEdge,
  { view }: WeakLevel,
): readonly ProofEdge[] => {
  const { firstRead, source, transactions } = dependencies
  const to = transactions.owner[dependencies.read[read]!]!
  const shows = (other: number, one: number): boolean => source[other] === one || lists?.shows(other, one) === true
  const end = view === 'monotonic-atomic-view' ? read : firstRead[to + 1]!
  for (let other = firstRead[to]!; other < end; other++)
    if (shows(other, from)) return [{ from, to, relation: WR, read: other }]
  const path = findPath(buildPrecedenceGraph(dependencies, lists), from, to)
  if (path === undefined) throw new Error(`transaction ${to} has not seen ${from}`)
  const members = path.filter((node) => node < transactions.size)
  return listProofEdgesAlong(dependencies, new OrderConstraints(), members, shows)
}
