/** Filters runs by search words and by fields, for the pages of `schism serve`. */
import type { RunRow } from './row.ts'

export interface RunFilter {
  /** Every word must occur somewhere in the run's row. Case is ignored. */
  readonly search?: string
  readonly systems?: readonly string[]
  readonly workloads?: readonly string[]
  /** The run must have requested all of these faults. */
  readonly faults?: readonly string[]
  readonly outcomes?: readonly string[]
  readonly seed?: number
}

/** The matching runs, in their original order. O(runs). */
export const selectRuns = (rows: readonly RunRow[], chosen: RunFilter): readonly RunRow[] => {
  const { search = '', systems = [], workloads = [], faults = [], outcomes = [], seed } = chosen
  const words = search.toLowerCase().split(/\s+/).filter(Boolean)
  return rows.filter(
    (row) =>
      (systems.length === 0 || systems.includes(row.system)) &&
      (workloads.length === 0 || workloads.includes(row.workload)) &&
      faults.every((fault) => row.faults.includes(fault)) &&
      (outcomes.length === 0 || outcomes.includes(row.outcome)) &&
      (seed === undefined || row.seed === seed) &&
      (words.length === 0 || holdsAll(row, words)),
  )
}

const holdsAll = (row: RunRow, words: readonly string[]): boolean => {
  const options = Object.entries(row.options).map(([name, value]) => `${name}=${value}`)
  const text = [row.id, row.system, row.workload, row.outcome, row.systemVersion, row.template ?? '', row.says]
    .concat(row.faults, row.anomalies, options, row.promised)
    .join(' ')
    .toLowerCase()
  return words.every((word) => text.includes(word))
}

/** A key for grouping runs by configuration. It ignores the seed, the start time and the versions. */
export const configurationKey = (row: RunRow): string => {
  const { system, workload, template, cluster, nodes, timeLimitS, rate, concurrency } = row
  const options = Object.entries(row.options).toSorted(([a], [b]) => (a < b ? -1 : 1))
  const faults = row.faults.toSorted()
  return JSON.stringify([
    system,
    workload,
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
