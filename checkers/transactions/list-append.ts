/**
 * `list-append`: transactions that append unique elements to lists and read whole lists (Kingsbury and Alvaro, Elle, VLDB
 * 2020). A read reveals the order of all appends in the list, so the dependencies between transactions follow from the
 * history alone. Only the order of unread appends is left to the search in `isolation/decide/`.
 */
import type { Checker, CheckerPlugin, IsolationOptions } from '../core/checker.ts'
import { dependenciesOf } from './isolation/append/dependencies.ts'
import { reasonOf } from './isolation/append/explain.ts'
import { findInternal } from './isolation/append/internal-anomalies.ts'
import { provesAppend } from './isolation/append/proof.ts'
import { findWrongReads } from './isolation/append/reads.ts'
import { findDirtyUpdates, findLostUpdates } from './isolation/append/updates.ts'
import { versionsOf } from './isolation/append/versions.ts'
import { isolation, isolationAt, type Search } from './isolation/check-isolation.ts'
import { findCycles } from './isolation/cycles.ts'

const find: Search['find'] = (transactions, tally, meter) => {
  const versions = versionsOf(transactions, meter)
  findWrongReads(versions, tally, meter)
  findInternal(versions, tally)
  findLostUpdates(versions, tally)
  findDirtyUpdates(versions, tally)
  const explainer = {
    reason: reasonOf.bind(undefined, versions),
    proves: provesAppend.bind(undefined, transactions),
  }
  findCycles(transactions, dependenciesOf(versions, meter), explainer, tally, meter)
}

/** Creates a list-append checker for an isolation level, named as in `shared/isolation-lattice.ts`. */
export const listAppend = (level: string, choice: IsolationOptions = {}): Checker =>
  isolation('list-append', { find, knowsVersions: true }, level, choice)

export default {
  summary: 'isolation levels for transactions that append to lists (as Elle)',
  check: listAppend('strict-serializable'),
  isolation: isolationAt('list-append', [], (level, _, choice) => listAppend(level, choice)),
} satisfies CheckerPlugin
