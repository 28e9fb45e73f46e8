/**
 * Builds the checker for a consistency level that is defined on sessions of register operations. The checker searches
 * for violations, then minimizes and describes each one.
 */

import { type Anomaly, type Checker, type CheckerPlugin, unlimited } from '../../core/checker.ts'
import type { Model, RegisterSettings } from '../../core/model.ts'
import { MATCH_ANY_ANOMALY, withRules } from '../../core/rule.ts'
import casRegister from '../../models/cas-register.ts'
import { objectRules, sessionRules } from '../../rules/registers.ts'
import { makeVerdict } from '../../shared/define-checker.ts'
import { ResourceMeter, runWithinLimits } from '../../shared/limits.ts'
import { minimize } from '../../shared/minimize.ts'
import { toRegisterColumns } from '../../shared/registers/registers.ts'
import { describeFinding } from './describe-finding.ts'
import type { SessionSearch, SessionViolation } from './finding.ts'
import { buildRegisterSessions, type RegisterSessions, restrictSessions, withWitnessReads } from './sessions.ts'

/**
 * Builds the two checker fields of a plugin from a search: `check` for the default register model, and `against` for
 * any other.
 * @param rule the rule that the level adds to the rule against values that nobody has written
 */
export const defineLevel = (
  search: SessionSearch,
  rule: keyof typeof sessionRules,
): Required<Pick<CheckerPlugin, 'check' | 'against'>> => {
  const rules = [objectRules.phantom, { ...sessionRules[rule], anomalies: MATCH_ANY_ANOMALY }]
  const makeChecker = (name: string, settings: RegisterSettings): Checker =>
    withRules(rules, (history, limits) =>
      runWithinLimits(`the model ${name}`, () => {
        const columns = toRegisterColumns(history, settings)
        const sessions = buildRegisterSessions(columns)
        const meter = new ResourceMeter(limits, columns.size * 24 + columns.versions.bytes + sessions.size * 45)
        const { findings, total } = search(sessions, meter)
        const stats = { operations: sessions.size, sessions: sessions.sessions, violations: total }
        const anomalies = findings.map((finding) =>
          describeFinding(...minimizeFinding(sessions, finding, search, meter)),
        )
        // No vacuity reason is passed here, because `unknown-if-vacuous.ts` handles histories without reads for all
        // levels.
        return makeVerdict(dedupeByOperations(anomalies), [sessions.hidden], stats, undefined)
      }),
    )
  const against = ({ name, registers: settings }: Model): Checker | string =>
    settings === undefined
      ? `only histories of registers can be judged, and the model ${name} is none`
      : makeChecker(name, settings)
  return { check: makeChecker(casRegister.name, casRegister.registers!), against }
}

/** Removes duplicate anomalies. They arise when different findings are minimized to the same operations. */
const dedupeByOperations = (anomalies: readonly Anomaly[]): Anomaly[] => {
  const byOps = new Map(anomalies.map((anomaly) => [anomaly.ops.join(), anomaly]))
  return [...byOps.values()]
}

/**
 * Minimizes the operations that prove a finding, and returns them with the finding that a new search gives. A write is
 * never dropped while a read of it remains, because that read would become a thin-air read.
 */
export const minimizeFinding = (
  sessions: RegisterSessions,
  finding: SessionViolation,
  search: SessionSearch,
  meter: ResourceMeter,
): [RegisterSessions, SessionViolation] => {
  const proof = restrictSessions(sessions, withWitnessReads(sessions, finding.ops))
  const violates = (some: readonly number[]): boolean => {
    meter.poll()
    return search(restrictSessions(proof, some), meter).total > 0
  }
  const without = (kept: readonly number[], dropped: readonly number[]): readonly number[] => {
    const rest = new Set(kept.filter((op) => !dropped.includes(op)))
    for (const op of rest) if (dropped.includes(proof.source[op]!)) rest.add(proof.source[op]!)
    return rest.size === kept.length ? [] : kept.filter((op) => rest.has(op))
  }
  const minimal = restrictSessions(proof, minimize([...proof.row.keys()], violates, without))
  return [minimal, search(minimal, new ResourceMeter(unlimited, 0)).findings[0]!]
}
