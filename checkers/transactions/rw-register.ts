/**
 * `rw-register`: transactions that read and write registers (Kingsbury and Alvaro, Elle, VLDB 2020). This file finds cycles
 * among the known dependencies, which come from reads and from the chosen sources of version order. If the version order is
 * still open, `isolation/decide/` searches for one.
 */
import type { Checker, CheckerPlugin, IsolationOptions } from '../core/checker.ts'
import type { Tally } from './isolation/anomaly-tally.ts'
import { isolation, isolationAt, type Search } from './isolation/check-isolation.ts'
import { findCycles } from './isolation/cycles.ts'
import { formatKey, formatValue, indexesOf } from './isolation/describe.ts'
import { dependenciesOf } from './isolation/register/dependencies.ts'
import { reasonOf } from './isolation/register/explain.ts'
import { type Contradiction, orderOf, type Source, sources } from './isolation/register/order.ts'
import { provesWrite } from './isolation/register/proof.ts'
import { findWrongReads } from './isolation/register/reads.ts'
import { codeOfVersion, type Versions, versionsOf } from './isolation/register/versions.ts'

const makeSearch =
  (chosen: readonly Source[]): Search['find'] =>
  (transactions, tally, meter) => {
    const versions = versionsOf(transactions, meter)
    findWrongReads(versions, tally, meter)
    const order = orderOf(versions, chosen, meter)
    for (const contradiction of order.contradictions)
      addContradiction(versions, contradiction, tally)
    const explainer = {
      reason: reasonOf.bind(undefined, order),
      proves: provesWrite.bind(undefined, transactions, chosen),
    }
    findCycles(transactions, dependenciesOf(order, meter), explainer, tally, meter)
  }

const addContradiction = (
  versions: Versions,
  { key, versions: cycle, sources: sourceNames }: Contradiction,
  tally: Tally,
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
      ops: indexesOf(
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
export const rwRegister = (
  level: string,
  chosen: readonly Source[] = [],
  choice: IsolationOptions = {},
): Checker =>
  isolation(
    'rw-register',
    { find: makeSearch(chosen), knowsVersions: chosen.length > 0 },
    level,
    choice,
  )

export default {
  summary: 'isolation levels for transactions that read and write registers (as Elle)',
  check: rwRegister('strict-serializable'),
  isolation: isolationAt('rw-register', sources, rwRegister),
} satisfies CheckerPlugin
