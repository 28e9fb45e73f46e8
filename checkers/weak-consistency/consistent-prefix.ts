/**
 * Consistent prefix with monotonic reads (Terry, "Replicated data consistency explained through baseball", 2013). All
 * writes to all keys have one order, which respects each session's program order. Every read sees a prefix of that
 * order, and later reads of a session see the same or a longer prefix. A session need not see its own writes. A
 * successful compare-and-set counts as a write and compares against the previous write in the order. A failed one
 * counts as a read.
 *
 * This equals sequential consistency once each session's reads are moved to a separate process, so the checker rewrites
 * the history that way and runs the sequential checker.
 */

import type { Anomaly, Checker, CheckerPlugin } from '../core/checker.ts'
import { FAIL, type History, HistoryBuilder, NONE } from '../core/history/history.ts'
import type { Model, RegisterSettings } from '../core/model.ts'
import { withRules } from '../core/rule.ts'
import casRegister from '../models/cas-register.ts'
import { objectRules, sessionRules } from '../rules/registers.ts'
import { type RegisterColumns, toRegisterColumns } from '../shared/registers/registers.ts'
import { sequential } from '../strong-consistency/sequential/index.ts'
import { describeAction, describeProcess } from './causality/describe-operation.ts'
import { buildRegisterSessions, THIN_AIR, withWitnessReads } from './causality/sessions.ts'

/** Returns the checker for a register model, or the reason why another model is not supported. */
const against = (model: Model): Checker | string =>
  model.registers === undefined
    ? `only histories of registers can be judged, and the model ${model.name} is none`
    : consistentPrefix(model, model.registers)

const consistentPrefix = (model: Model, settings: RegisterSettings): Checker =>
  withRules([objectRules.phantom, sessionRules['consistent-prefix']], (history, limits) => {
    const verdict = sequential(model)(splitReadersFromWriters(history), limits)
    if (verdict.valid !== false) return verdict
    const [first, ...rest] = verdict.anomalies
    const restate = (anomaly: Anomaly): Anomaly => describeAnomaly(history, settings, anomaly)
    return { ...verdict, anomalies: [restate(first), ...rest.map(restate)] }
  })

/** Splits each process in two: one for its writes, and one for its reads and failed compare-and-sets. */
const splitReadersFromWriters = (history: History): History => {
  const { columns, length, fs } = history
  const builder = new HistoryBuilder()
  const numbers = new Map<number, number>()
  for (let position = 0; position < length; position++) {
    const event = history.event(position)
    if (event.process === 'nemesis') continue
    const partner = columns.partner[position]!
    const outcome = partner === NONE ? NONE : Math.max(columns.type[position]!, columns.type[partner]!)
    const f = fs[columns.f[position]!]
    const reads = f === 'read' || (f === 'cas' && outcome === FAIL)
    // Renumber first: doubling a large process ID could overflow its column.
    const number = numbers.get(event.process) ?? numbers.size
    numbers.set(event.process, number)
    builder.add({ ...event, process: number * 2 + (reads ? 1 : 0) })
  }
  return builder.build()
}

/** Restates a proof in terms of the original history and its process IDs. */
const describeAnomaly = (history: History, settings: RegisterSettings, anomaly: Anomaly): Anomaly => {
  const all = toRegisterColumns(history, settings)
  const { rows, invented } = collectProofOperations(all, new Set(anomaly.ops))
  const ops = rows.map((row) => history.columns.index[all.start[row]!]!)
  const actions = rows.map((row) => `${describeProcess(all, row)} ${describeAction(all, row)}`).join('; ')
  if (invented || anomaly.type === 'thin-air-read') {
    const summary = `${actions}: a value that nothing can have left there before`
    return { type: 'thin-air-read', summary, ops }
  }
  const summary = `no one order of the writes has prefixes, growing for every process, that explain all reads: ${actions}`
  return { type: 'consistent-prefix', summary, ops }
}

/**
 * Lists the operations of a proof, and adds reads that show that its indeterminate operations took effect. `invented`
 * is true if the proof contains a thin-air read.
 */
const collectProofOperations = (
  all: RegisterColumns,
  named: ReadonlySet<number>,
): { readonly rows: readonly number[]; readonly invented: boolean } => {
  const sessions = buildRegisterSessions(all)
  const { index } = all.history.columns
  const isNamed = (row: number): boolean => named.has(index[all.start[row]!]!)
  const known = [...sessions.row.keys()].filter((op) => isNamed(sessions.row[op]!))
  const rows = new Set(withWitnessReads(sessions, known).map((op) => sessions.row[op]!))
  for (let row = 0; row < all.size; row++) if (isNamed(row)) rows.add(row)
  return {
    rows: [...rows].sort((a, b) => a - b),
    invented: known.some((op) => sessions.source[op] === THIN_AIR),
  }
}

export default {
  summary: 'every read shows a prefix of one order of all writes',
  check: consistentPrefix(casRegister, casRegister.registers!),
  against,
} satisfies CheckerPlugin
