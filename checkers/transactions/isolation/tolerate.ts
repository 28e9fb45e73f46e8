/**
 * Checks a level while tolerating the anomalies that the user names. One anomaly can hide another, so we remove the
 * reads of the transactions in each tolerated anomaly and check again, until the level holds or only other anomalies
 * remain.
 */

import type { Anomaly, Verdict } from '../../core/checker.ts'
import type { UsedExcuse } from '../../core/excuses.ts'
import { History, INVOKE, NEMESIS } from '../../core/history/history.ts'
import { pluralize } from '../../shared/format.ts'
import { listImpliedLevels } from '../../shared/isolation-lattice.ts'
import { hasRowOperations } from './scans.ts'

/**
 * The anomaly names that a user may tolerate. The -process and -realtime variants are not listed, because the base name
 * covers them.
 */
export const tolerableAnomalies: readonly string[] = [
  'causality-violation',
  'cyclic-versions',
  'dirty-update',
  'duplicate-elements',
  'fractured-read',
  'future-read',
  'G-nonadjacent',
  'G-nonadjacent-item',
  'G-single',
  'G-single-item',
  'G0',
  'G1a',
  'G1b',
  'G1c',
  'G2',
  'G2-item',
  'garbage-read',
  'incompatible-order',
  'internal',
  'long-fork',
  'long-fork-predicate',
  'lost-update',
  'observed-transaction-vanishes',
  'predicate-read-miss',
]

/**
 * Maps a serializable level to the matching snapshot isolation level. A history that satisfies the latter can violate
 * the former only by write skew (G2-item).
 */
const snapshotCounterpart: ReadonlyMap<string, string> = new Map([
  ['repeatable-read', 'snapshot-isolation'],
  ['serializable', 'snapshot-isolation'],
  ['strong-session-serializable', 'strong-session-snapshot-isolation'],
  ['strict-serializable', 'strong-snapshot-isolation'],
])

const MAX_REPORTED = 10

/**
 * Whether tolerating `name` also tolerates the anomaly `type`. For example, `G2` covers `G2-item` and
 * `G2-item-realtime`.
 */
const covers = (name: string, type: string): boolean => {
  const ordered = [type, type.replace('-realtime', '-process'), type.replace(/-(process|realtime)$/, '')]
  return ordered.some((one) => one === name || one.replace('-item', '') === name)
}

/**
 * Checks a history at `level`, ignoring the anomaly types in `names`.
 * @param check checks a history at `level`. Only the first call needs to decide the other levels too.
 * @returns a verdict with the statistics of the whole history, and an excuse if anything was tolerated
 */
export const checkWithToleratedAnomalies = (
  history: History,
  level: string,
  names: readonly string[],
  check: (history: History, isFirst: boolean) => Verdict,
): Verdict => {
  const isTolerated = ({ type }: Pick<Anomaly, 'type'>) => names.some((name) => covers(name, type))
  const first = check(history, true)
  if (first.valid !== false) return first
  const { stats = {} } = first
  const levelNote = `${level} itself does not hold, and the history keeps ${stats.strongest}`
  const snapshots = snapshotCounterpart.get(level)
  const kept = String(stats.strongest).split(', ')
  const keepsSnapshots = kept.some((one) => one !== 'none' && listImpliedLevels(one).has(snapshots ?? ''))
  if (keepsSnapshots && isTolerated({ type: 'G2-item' }) && !hasRowOperations(history))
    return {
      valid: true,
      stats,
      excuses: [{ name: 'tolerated-anomaly', count: 1, detail: `every anomaly is a G2-item; ${levelNote}` }],
    }

  const excused = new Set<number>()
  const types = new Set<string>()
  let verdict: Verdict = first
  let unrelated: readonly Anomaly[] = []
  while (verdict.valid === false) {
    const before = excused.size
    for (const { type, ops } of verdict.anomalies.filter(isTolerated)) {
      types.add(type)
      for (const index of ops) excused.add(index)
    }
    if (excused.size === before) break
    unrelated = [...unrelated, ...verdict.anomalies].filter(({ ops }) => !ops.some((one) => excused.has(one)))
    verdict = check(withoutReads(history, excused), false)
  }
  const omissionNote = `the reads of ${pluralize(excused.size, 'transaction')} were left out`
  const detail = `${[...types].join(', ')}: ${omissionNote}; ${levelNote}`
  const excuses: UsedExcuse[] = excused.size === 0 ? [] : [{ name: 'tolerated-anomaly', count: 1, detail }]
  if (verdict.valid === true || (verdict.valid === 'unknown' && verdict.code === 'vacuous'))
    return { valid: true, stats, excuses }
  const [anomaly, ...others] = verdict.valid === false ? verdict.anomalies : unrelated
  return anomaly === undefined
    ? { ...verdict, stats, excuses }
    : { valid: false, anomalies: [anomaly, ...others.slice(0, MAX_REPORTED - 1)], stats, excuses }
}

const isRead = (step: unknown): boolean => Array.isArray(step) && ['r', 'read', 'rp'].includes(step[0])

/**
 * Returns a copy of the history without the reads of some transactions.
 * @param indexes the indexes of their invocations
 */
const withoutReads = (history: History, indexes: ReadonlySet<number>): History => {
  const { type, partner, process, index } = history.columns
  const events = Array.from({ length: history.length }, (_, at) => {
    const event = history.event(at)
    if (process[at] === NEMESIS || !Array.isArray(event.value)) return event
    if (!indexes.has(index[type[at] === INVOKE ? at : partner[at]!]!)) return event
    return { ...event, f: 'txn', value: event.value.filter((step) => !isRead(step)) }
  })
  const rest = History.from(events)
  rest.hasRealTime = history.hasRealTime
  return rest
}
