/**
 * Searches for violations of a weak level. It builds a graph of the session, wr and ww edges, plus the commit orderings
 * that the level implies. A violation is a cycle, or a read of the initial state by a transaction that had seen it
 * overwritten. Other invalid reads are separate anomalies and are ignored here.
 */
import type { ResourceMeter } from '../../../shared/limits.ts'
import { CausalPast } from '../../../weak-consistency/causality/causal-past.ts'
import { OrderConstraints } from '../../../weak-consistency/causality/implied.ts'
import {
  findCycles,
  INITIAL,
  impliedProofEdge,
  type ProofEdge,
} from '../../../weak-consistency/causality/session-history.ts'
import { countColumnBytes, type TransactionColumns } from '../columns.ts'
import { WriterIndex } from '../writers.ts'
import { inferReadAtomicOrder } from './atomic.ts'
import { bytesOfDependencies, findReadDependencies, type ReadDependencies, type WeakLevel } from './dependencies.ts'
import { ListObservations, listWriteOrder } from './lists.ts'
import { inferMonotonicAtomicViewOrder } from './monotonic.ts'
import { buildPrecedenceGraph } from './precedence.ts'

/**
 * A violation: either a cycle of edges, or a single edge to INITIAL, which stands for a stale read of the initial
 * state.
 */
export type WeakLevelViolation = readonly ProofEdge[]

export interface WeakSearchResult {
  readonly dependencies: ReadDependencies
  /** Which transactions each list read saw. Undefined for registers. */
  readonly lists: ListObservations | undefined
  /** The first violations found, at most `MAX_FINDINGS`. */
  readonly findings: readonly WeakLevelViolation[]
  /** The number of cyclic components plus the number of stale reads of the initial state. */
  readonly total: number
}

/** The maximum number of violations that one search returns. */
export const MAX_FINDINGS = 10

/** Searches the transactions for violations of one weak level. @throws LimitExceededError */
export const searchWeakLevel = (
  transactions: TransactionColumns,
  level: WeakLevel,
  meter: ResourceMeter,
): WeakSearchResult => {
  const held = meter.bytes
  const writers = new WriterIndex(transactions)
  meter.hold(countColumnBytes(transactions) + writers.bytes)
  const dependencies = findReadDependencies(transactions, writers, level)
  meter.hold(bytesOfDependencies(dependencies))
  const lists = transactions.names.lists.size === 0 ? undefined : new ListObservations(dependencies, writers)
  meter.hold(lists?.bytes ?? 0)
  const pairs = listWriteOrder(dependencies, writers)
  pairs.addAll(impliedOrder(dependencies, lists, level, meter))
  // Account for the edge list and for the graph that is built from it.
  meter.hold(pairs.bytes + (transactions.size + dependencies.source.length + pairs.length) * 20)
  const found = collectViolations(dependencies, pairs)
  meter.bytes = held
  return { dependencies, lists, ...found }
}

/**
 * Computes the commit orderings that the level implies. For `causal`, it returns none if the session and wr edges
 * already form a cycle.
 */
const impliedOrder = (
  dependencies: ReadDependencies,
  lists: ListObservations | undefined,
  { view, sessions }: WeakLevel,
  meter: ResourceMeter,
): OrderConstraints => {
  switch (view) {
    case 'read-committed':
      return new OrderConstraints()
    case 'monotonic-atomic-view':
      return inferMonotonicAtomicViewOrder(dependencies, lists, meter)
    case 'read-atomic':
      return inferReadAtomicOrder(dependencies, lists, sessions, meter)
    case 'causal': {
      const past = new CausalPast(dependencies, buildPrecedenceGraph(dependencies, lists), meter)
      return past.visitAll() ? past.implied : new OrderConstraints()
    }
  }
}

const collectViolations = (
  dependencies: ReadDependencies,
  pairs: OrderConstraints,
): Pick<WeakSearchResult, 'findings' | 'total'> => {
  const staleInitialReads: WeakLevelViolation[] = []
  for (let at = 0; at < pairs.length; at++)
    if (pairs.to[at] === INITIAL) staleInitialReads.push([impliedProofEdge(pairs, at)])
  const { cycles, total } = findCycles(dependencies, pairs, Math.max(0, MAX_FINDINGS - staleInitialReads.length))
  return {
    findings: [...staleInitialReads.slice(0, MAX_FINDINGS), ...cycles],
    total: staleInitialReads.length + total,
  }
}
