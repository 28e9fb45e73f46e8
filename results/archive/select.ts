/** Filters runs by search words and by fields, for the pages of `schism serve`. */
import type { RunRow } from './row.ts'

export interface RunFilter {
  /** Every word must occur in the run's line of the table, or begin its ID or an `option=value`. Case is ignored. */
  readonly search?: string
  readonly systems?: readonly string[]
  readonly workloads?: readonly string[]
  /** The run must have requested all of these faults. */
  readonly faults?: readonly string[]
  readonly outcomes?: readonly string[]
  readonly seed?: number
  /** The first day, as `2026-03-01` in UTC. */
  readonly since?: string
}

/** The matching runs, in their original order. O(runs). */
export const selectRuns = (rows: readonly RunRow[], chosen: RunFilter): readonly RunRow[] => {
  const { search = '', systems = [], workloads = [], faults = [], outcomes = [], seed, since = '' } = chosen
  const words = search.toLowerCase().split(/\s+/).filter(Boolean)
  return rows.filter(
    (row) =>
      (systems.length === 0 || systems.includes(row.system)) &&
      (workloads.length === 0 || workloads.includes(row.workload)) &&
      faults.every((fault) => row.faults.includes(fault)) &&
      (outcomes.length === 0 || outcomes.includes(row.outcome)) &&
      (seed === undefined || row.seed === seed) &&
      row.startedAt >= since &&
      (words.length === 0 || holdsAll(row, words)),
  )
}

/** The ID of a run begins with its date, so a shorter word would match runs that do not show it. */
const MIN_ID_LENGTH = 8

const holdsAll = (row: RunRow, words: readonly string[]): boolean => {
  const { startedAt, outcome, system, systemVersion, workload, faults, seed, says } = row
  const shown = [
    startedAt.slice(0, 19).replace('T', ' '),
    outcome,
    system,
    systemVersion,
    workload,
    ...faults,
    seed,
    says,
  ]
    .join(' ')
    .toLowerCase()
  const options = Object.entries(row.options).map(([name, value]) => `${name}=${value}`.toLowerCase())
  return words.every(
    (word) =>
      shown.includes(word) ||
      (word.length >= MIN_ID_LENGTH && row.id.toLowerCase().startsWith(word)) ||
      (word.includes('=') && options.some((option) => option.startsWith(word))),
  )
}

/** A key for grouping runs by configuration. It ignores the seed, the start time and the versions. */
export const configurationKey = (row: RunRow): string => {
  const { system, workload, template, cluster, nodes, timeLimitS, rate, concurrency, promised } = row
  const options = Object.entries(row.options).toSorted(([a], [b]) => (a < b ? -1 : 1))
  const faults = row.faults.toSorted()
  return JSON.stringify([
    system,
    workload,
    promised,
    template ?? '',
    cluster,
    nodes,
    timeLimitS,
    rate,
    concurrency,
    options,
    faults,
  ])
}
