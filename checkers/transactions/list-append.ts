/**
 * `list-append`: transactions that append unique elements to lists and read whole lists (Kingsbury and Alvaro, Elle,
 * VLDB 2020). A read reveals the order of all appends in the list, so the dependencies between transactions follow from
 * the history alone. Only the order of unread appends is left to the search in `isolation/decide/`.
 */
import type { Checker, CheckerPlugin, IsolationOptions } from '../core/checker.ts'
import { buildAppendDependencies } from './isolation/append/dependencies.ts'
import { explainAppendDependency } from './isolation/append/explain.ts'
import { findInternalAnomalies } from './isolation/append/internal-anomalies.ts'
import { provesAppendDependency } from './isolation/append/proof.ts'
import { findWrongReads } from './isolation/append/reads.ts'
import { findDirtyUpdates, findLostUpdates } from './isolation/append/updates.ts'
import { inferListVersionOrders } from './isolation/append/versions.ts'
import { type AnomalySearch, createIsolationChecker, definePlugInIsolationLevels } from './isolation/check-isolation.ts'
import { findCycles } from './isolation/cycles.ts'

const find: AnomalySearch['find'] = (transactions, tally, meter) => {
  const versions = inferListVersionOrders(transactions, meter)
  findWrongReads(versions, tally, meter)
  findInternalAnomalies(versions, tally)
  findLostUpdates(versions, tally)
  findDirtyUpdates(versions, tally)
  const explainer = {
    reason: explainAppendDependency.bind(undefined, versions),
    proves: provesAppendDependency.bind(undefined, transactions),
  }
  findCycles(transactions, buildAppendDependencies(versions, meter), explainer, tally, meter)
}

/** Creates a list-append checker for an isolation level, named as in `shared/isolation-lattice.ts`. */
export const createListAppendChecker = (level: string, choice: IsolationOptions = {}): Checker =>
  createIsolationChecker('list-append', { find, knowsVersions: true }, level, choice)

export default {
  summary: 'isolation levels for transactions that append to lists (as Elle)',
  check: createListAppendChecker('strict-serializable'),
  isolation: definePlugInIsolationLevels('list-append', [], (level, _, choice) =>
    createListAppendChecker(level, choice),
  ),
} satisfies CheckerPlugin
