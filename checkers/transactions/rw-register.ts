/**
 * `rw-register`: transactions that read registers and write unique values to them (Kingsbury and Alvaro, Elle, VLDB
 * 2020). Who read what whom wrote is certain; which of two values came first is known as far as the sources go that
 * may be chosen for it, and what they do not tell is no dependency: no violation that is found is a false one for a
 * database that keeps what the source says. Linear in the history, O(n log n) with real time.
 */
import type { Checker, CheckerPlugin } from '../core/checker.ts'
import type { Tally } from './isolation/anomaly-tally.ts'
import { isolation, isolationAt, type Search } from './isolation/check-isolation.ts'
import { findCycles } from './isolation/cycles.ts'
import { describeDuplicateWrites, formatKey, formatValue, indexesOf } from './isolation/describe.ts'
import type { Initials } from './isolation/initial.ts'
import { dependenciesOf } from './isolation/register/dependencies.ts'
import { reasonOf } from './isolation/register/explain.ts'
import { type Contradiction, orderOf, type Source, sources } from './isolation/register/order.ts'
import { provesWrite } from './isolation/register/proof.ts'
import { findWrongReads } from './isolation/register/reads.ts'
import { suspectsOf } from './isolation/register/suspects.ts'
import { codeOfVersion, type Versions, versionsOf } from './isolation/register/versions.ts'

const search =
  (chosen: readonly Source[]): Search =>
  (transactions, tally, meter) => {
    const versions = versionsOf(transactions, meter)
    findWrongReads(versions, tally, meter)
    const order = orderOf(versions, chosen, meter)
    for (const contradiction of order.contradictions)
      addContradiction(versions, contradiction, tally)
    const theory = {
      reason: reasonOf.bind(undefined, order),
      proves: provesWrite.bind(undefined, transactions, chosen),
    }
    const dependencies = dependenciesOf(order, meter)
    const suspects = suspectsOf(versions, dependencies, meter)
    if (suspects.length > 0) findCycles(transactions, dependencies, theory, tally, meter)
    return { doubt: describeDuplicateWrites(transactions, versions.writers, 'write'), suspects }
  }

const addContradiction = (
  versions: Versions,
  { key, versions: circle, sources: claimed }: Contradiction,
  tally: Tally,
): void =>
  tally.add('cyclic-versions', () => {
    const { transactions, version } = versions
    const values = circle.map((one) => formatValue(transactions, codeOfVersion(versions, one)))
    const members = new Set(circle)
    const shown = Array.from(transactions.owner.keys()).filter((at) => members.has(version[at]!))
    return {
      summary:
        `the values ${values.join(', ')} of ${formatKey(transactions, key)} each come before all the others, ` +
        `by ${claimed.join(', ')}`,
      ops: indexesOf(
        transactions,
        shown.map((at) => transactions.owner[at]!),
      ),
    }
  })

/**
 * The checker at a level of isolation, with sources for the order of the values of a register.
 * @param initials what the registers begin with
 */
export const rwRegister = (
  level: string,
  chosen: readonly Source[] = [],
  initials: Initials = {},
): Checker => isolation('rw-register', search(chosen), level, initials)

export default {
  summary: 'isolation levels for transactions that read and write registers (as Elle)',
  check: rwRegister('strict-serializable'),
  isolation: isolationAt('rw-register', sources, rwRegister),
} satisfies CheckerPlugin
