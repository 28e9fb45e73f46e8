/**
 * Searches transactions for violations of a weak level: a cycle in the order of commits, or a read of the initial
 * state by a transaction that had seen it overwritten. Other wrong reads are separate anomalies and ignored here.
 */
import type { Meter } from '../../../shared/limits.ts'
import { CausalPast } from '../../../weak-consistency/causality/causal-past.ts'
import { Implied } from '../../../weak-consistency/causality/implied.ts'
import {
  findCycles,
  INITIAL,
  impliedStep,
  type Step,
} from '../../../weak-consistency/causality/session-history.ts'
import { bytesOf, type Transactions } from '../columns.ts'
import { Writers } from '../writers.ts'
import { atomicOrder } from './atomic.ts'
import {
  bytesOfDependencies,
  type Dependencies,
  dependenciesOf,
  type Level,
} from './dependencies.ts'
import { Lists, versionsOf } from './lists.ts'
import { monotonicOrder } from './monotonic.ts'
import { precedenceOf } from './precedence.ts'

/** A cycle of steps, or one step to INITIAL. */
export type Finding = readonly Step[]

export interface Found {
  readonly dependencies: Dependencies
  /** Undefined of registers. */
  readonly lists: Lists | undefined
  /** At most `most`. */
  readonly findings: readonly Finding[]
  /** How many components and reads of the initial state there are in all. */
  readonly total: number
}

/** How many findings are shown. */
export const most = 10

/** @throws OutOfLimits */
export const search = (transactions: Transactions, level: Level, meter: Meter): Found => {
  const held = meter.bytes
  const writers = new Writers(transactions)
  meter.hold(bytesOf(transactions) + writers.bytes)
  const dependencies = dependenciesOf(transactions, writers, level)
  meter.hold(bytesOfDependencies(dependencies))
  const lists = transactions.names.lists.size === 0 ? undefined : new Lists(dependencies, writers)
  meter.hold(lists?.bytes ?? 0)
  const pairs = versionsOf(dependencies, writers)
  pairs.addAll(orderOf(dependencies, lists, level, meter))
  // The edges between all of them, and the graph that is made of these.
  meter.hold(pairs.bytes + (transactions.size + dependencies.source.length + pairs.length) * 20)
  const found = findingsIn(dependencies, pairs)
  meter.bytes = held
  return { dependencies, lists, ...found }
}

/** Sessions and reads that make a cycle on their own leave nothing to imply. */
const orderOf = (
  dependencies: Dependencies,
  lists: Lists | undefined,
  { view, sessions }: Level,
  meter: Meter,
): Implied => {
  switch (view) {
    case 'read-committed':
      return new Implied()
    case 'monotonic-atomic-view':
      return monotonicOrder(dependencies, lists, meter)
    case 'read-atomic':
      return atomicOrder(dependencies, lists, sessions, meter)
    case 'causal': {
      const past = new CausalPast(dependencies, precedenceOf(dependencies, lists), meter)
      return past.visitAll() ? past.implied : new Implied()
    }
  }
}

const findingsIn = (
  dependencies: Dependencies,
  pairs: Implied,
): Pick<Found, 'findings' | 'total'> => {
  const alone: Finding[] = []
  for (let at = 0; at < pairs.length; at++)
    if (pairs.to[at] === INITIAL) alone.push([impliedStep(pairs, at)])
  const { cycles, total } = findCycles(dependencies, pairs, Math.max(0, most - alone.length))
  return { findings: [...alone.slice(0, most), ...cycles], total: alone.length + total }
}
