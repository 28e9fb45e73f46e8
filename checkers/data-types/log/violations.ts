/** Collects the violations that the log checker finds, and merges all violations of one type into one anomaly. */
import type { Anomaly } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { appendTo } from '../../core/maps.ts'
import { show } from '../../core/model.ts'
import { abbreviateList, makeAnomaly, pluralize } from '../../shared/format.ts'
import type { LogMessage } from './partitions.ts'
import type { LogOperation } from './records.ts'

export interface LogViolation {
  readonly type: string
  readonly message: LogMessage
  /** The operations that prove the violation. */
  readonly operations: readonly LogOperation[]
  /** A human-readable explanation of the proof. */
  readonly why: string
}

export const toAnomalies = (history: History, violations: readonly LogViolation[]): readonly Anomaly[] => {
  const byType = new Map<string, LogViolation[]>()
  for (const violation of violations) appendTo(byType, violation.type, violation)
  return [...byType].map(([type, all]) => {
    const [{ message, why, operations }] = all as [LogViolation]
    const messages = [...new Set(all.map((one) => one.message))]
    const names = messages.map(({ value }) => show(value))
    const summary =
      `${pluralize(messages.length, 'message')}: ${abbreviateList(names)}; message ${show(message.value)} of ` +
      `partition ${message.partition.name}: ${why}`
    const positions = operations.map(({ start }) => start)
    const values = messages.map(({ value }) => value)
    return makeAnomaly(history, type, summary, positions, values)
  })
}
