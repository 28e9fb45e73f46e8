/**
 * Finds the statements that clients sent for the operations of a proof, and the definitions of the tables that they
 * mention. A history may come from anywhere, so fields of the wrong type count as absent.
 */

import type { Anomaly } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import { findObservations } from '../../checkers/shared/fault-events.ts'
import { pluralize, printableLine } from './text.ts'

const STATEMENTS_MAX = 24
const LINE_MAX = 1000

/** Returns a group of lines for each operation that has statements, then one with the definitions. O(events). */
export const listSentStatements = (
  history: History,
  operations: readonly { readonly index: number; readonly process: number }[],
): readonly { readonly heading: string; readonly texts: readonly string[] }[] => {
  const sent = new Map(findObservations(history, 'sent').map((one) => [one.operation, one.statements]))
  const groups = operations.flatMap(({ index, process }) => {
    const statements = sent.get(index)
    if (!Array.isArray(statements) || statements.length === 0) return []
    const texts = statements.slice(0, STATEMENTS_MAX).map((text) => printableLine(String(text), LINE_MAX))
    const more = statements.length - texts.length
    if (more > 0) texts.push(`and ${pluralize(more, 'more statement')} in the history`)
    return [{ heading: `operation ${index} of process ${process} sent`, texts }]
  })
  const words = new Set(groups.flatMap(({ texts }) => texts.flatMap((text) => text.split(/\W+/))))
  const definitions = findObservations(history, 'setup')
    .flatMap((one) => Object.entries(fieldsOf(one.definitions)))
    .flatMap(([name, text]) => (words.has(name) ? [printableLine(String(text), 2 * LINE_MAX)] : []))
  if (definitions.length === 0) return groups
  return [...groups, { heading: 'the run began with', texts: definitions }]
}

const LOG_LINES_MAX = 30

/** Returns the lines of a log that show an anomaly: one group, or none. */
export const listLoggedLines = ({ node, log = [] }: Pick<Anomaly, 'node' | 'log'>) => {
  const texts = log
    .slice(0, LOG_LINES_MAX)
    .map((text) => (/^\s/.test(text) ? '  ' : '') + printableLine(text.trim(), LINE_MAX))
  return texts.length === 0 ? [] : [{ heading: `the log of ${printableLine(node ?? 'the node', 60)} says`, texts }]
}
