/** Reads a run's node logs and selects the excerpts for the report. */

import { basename, join } from 'node:path'
import type { History } from '../../checkers/core/history/history.ts'
import type { RunRecord, VerdictRecord } from '../contracts/run.ts'
import { readTail } from '../read-end.ts'
import { listRegularFiles } from '../regular-file.ts'
import { withFileError } from '../store.ts'
import type { Cuts } from './cuts.ts'
import { type LogLine, logExcerpt, type NodeLog, type Span } from './log-excerpt.ts'
import { MESSAGE_LOG, PASSING_LOG } from './message-lines.ts'
import { readRunEvents } from './run-events.ts'

/** Only this many bytes are read, from the end of each log. */
const READ_MAX = 16 * 2 ** 20
const LINES_MAX = 2000
/** The limit for all nodes combined. */
const ALL_LINES_MAX = 20_000

/** The logs in a run's `logs` folder; none if there is no such folder. O(bytes read). @throws StoreError */
export const nodeLogs = (
  folder: string,
  { clockOrigin, startedAt }: RunRecord,
  spans: readonly Span[],
): readonly NodeLog[] => {
  const all = withFileError(folder, 'cannot be read', () => listRegularFiles(folder))
  const names = all.filter((name) => name.endsWith('.log') && ![MESSAGE_LOG, PASSING_LOG].includes(name))
  const linesMax = Math.min(LINES_MAX, Math.floor(ALL_LINES_MAX / Math.max(1, names.length)))
  const options = { origin: clockOrigin ?? startedAt, spans, linesMax }
  return names.map((name) => {
    const path = join(folder, name)
    const { text, unreadBytes } = withFileError(path, 'cannot be read', () => readTail(path, READ_MAX))
    return { unreadBytes, ...logExcerpt(basename(name, '.log'), text, options) }
  })
}

const PROOFS_MAX = 12
const OPS_MAX = 40
const NEAR_NS = 2e9

/** Returns the time ranges around each fault's start and end, each leader change, and each operation of a proof. */
export const findRelevantSpans = (history: History, { anomalies }: VerdictRecord): readonly Span[] => {
  const { faults, leaderChanges } = readRunEvents(history)
  const proven = new Set(anomalies.slice(0, PROOFS_MAX).flatMap(({ ops }) => ops.slice(0, OPS_MAX)))
  const { index, time } = history.columns
  const moments = [
    ...faults.flatMap(({ fromNs, toNs }) => [fromNs, toNs]),
    ...leaderChanges.map(({ timeNs }) => timeNs),
    ...anomalies.slice(0, PROOFS_MAX).flatMap((anomaly) => anomaly.time ?? []),
    ...time.filter((_, position) => proven.has(index[position]!)),
  ]
  return moments.map((moment) => [moment - NEAR_NS, moment + NEAR_NS])
}

/** Returns the last five log lines of up to eight nodes, which often show why a run failed. */
export const selectLastLogLines = (logs: readonly NodeLog[], cuts: Cuts): readonly LogLine[] =>
  cuts.keep(logs, 8, 'logs', 'verdict').flatMap(({ lines }) => lines.slice(-5))
