/**
 * `rw-register`: transactions that read and write registers (Kingsbury and Alvaro, Elle, VLDB 2020). This file finds
 * cycles among the known dependencies, which come from reads and from the chosen sources of version order. If the
 * version order is still open, `isolation/decide/` searches for one.
 */
import type { Checker, CheckerPlugin, IsolationOptions } from '../core/checker.ts'
import type { AnomalyTally } from './isolation/anomaly-tally.ts'
import { type AnomalySearch, createIsolationChecker, definePlugInIsolationLevels } from './isolation/check-isolation.ts'
import { findCycles } from './isolation/cycles.ts'
import { formatKey, formatValue, toInvocationIndexes } from './isolation/describe.ts'
import { buildRegisterDependencies } from './isolation/register/dependencies.ts'
import { explainRegisterDependency } from './isolation/register/explain.ts'
import {
  inferRegisterVersionOrder,
  type VersionOrderCycle,
  type VersionOrderSource,
  versionOrderSources,
} from './isolation/register/order.ts'
import { provesRegisterDependency } from './isolation/register/proof.ts'
import { findWrongReads } from './isolation/register/reads.ts'
import { codeOfVersion, findRegisterVersions, type RegisterVersions } from './isolation/register/versions.ts'

const makeSearch =
  (chosen: readonly VersionOrderSource[]): AnomalySearch['find'] =>
  (transactions, tally, meter) => {
    const versions = findRegisterVersions(transactions, meter)
    findWrongReads(versions, tally, meter)
    const order = inferRegisterVersionOrder(versions, chosen, meter)
    for (const contradiction of order.contradictions) addContradiction(versions, contradiction, tally)
    const explainer = {
      reason: explainRegisterDependency.bind(undefined, order),
      proves: provesRegisterDependency.bind(undefined, transactions, chosen),
    }
    findCycles(transactions, buildRegisterDependencies(order, meter), explainer, tally, meter)
  }

const addContradiction = (
  versions: RegisterVersions,
  { key, versions: cycle, sources: sourceNames }: VersionOrderCycle,
  tally: AnomalyTally,
): void =>
  tally.add('cyclic-versions', () => {
    const { transactions, version } = versions
    const values = cycle.map((one) => formatValue(transactions, codeOfVersion(versions, one)))
    const members = new Set(cycle)
    const shown = Array.from(transactions.owner.keys()).filter((at) => members.has(version[at]!))
    return {
      summary:
        `the values ${values.join(', ')} of ${formatKey(transactions, key)} each come before all the others, ` +
        `by ${sourceNames.join(', ')}`,
      ops: toInvocationIndexes(
        transactions,
        shown.map((at) => transactions.owner[at]!),
      ),
    }
  })

/**
 * Creates an rw-register checker for an isolation level.
 * @param chosen the sources from which to infer the version order
 * @param choice the initial values and the tolerated anomalies
 */
export const createRwRegisterChecker = (
  level: string,
  chosen: readonly VersionOrderSource[] = [],
  choice: IsolationOptions = {},
): Checker =>
  createIsolationChecker('rw-register', { find: makeSearch(chosen), knowsVersions: chosen.length > 0 }, level, choice)

export default {
  summary: 'isolation levels for transactions that read and write registers (as Elle)',
  check: createRwRegisterChecker('strict-serializable'),
  isolation: definePlugInIsolationLevels('rw-register', versionOrderSources, createRwRegisterChecker),
} satisfies CheckerPlugin
