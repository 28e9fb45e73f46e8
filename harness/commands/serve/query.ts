/** Filters, sorts and paginates the table of runs according to the query string. */
import { type RunRow, rowOutcomes } from '../../../results/archive/row.ts'
import { type RunFilter, selectRuns } from '../../../results/archive/select.ts'
import { tally } from '../../../results/tally.ts'
import { findPageStart, PAGE_SIZE } from './paging.ts'

/** Columns that the table can be sorted by. Missing values come last. */
const orders = {
  startedAt: (row: RunRow) => row.startedAt,
  system: (row: RunRow) => row.system,
  workload: (row: RunRow) => row.workload,
  faults: (row: RunRow) => row.faults.join(','),
  seed: (row: RunRow) => row.seed,
  outcome: (row: RunRow) => rowOutcomes.indexOf(row.outcome),
  ok: (row: RunRow) => row.counts?.ok,
  p99: (row: RunRow) => row.counts?.p99Ms,
} as const
type Order = keyof typeof orders

export type TablePage = ReturnType<typeof selectTablePage>

/** Returns the page of the table that the query selects. Ignores an invalid order or position. */
export const selectTablePage = (rows: readonly RunRow[], query: URLSearchParams) => {
  const matched = selectRuns(rows, selectionOf(query))
  const sorted = inOrder(matched, query.get('sort') ?? '')
  const from = findPageStart(query, sorted.length)
  return {
    total: rows.length,
    matched: matched.length,
    from,
    runs: sorted.slice(from, from + PAGE_SIZE),
    /** The possible values of each filter, with their run counts. */
    choices: {
      systems: counted(rows, ({ system }) => [system]),
      workloads: counted(rows, ({ workload }) => [workload]),
      faults: counted(rows, ({ faults }) => faults),
      outcomes: counted(rows, ({ outcome }) => [outcome]),
    },
  }
}

const selectionOf = (query: URLSearchParams): RunFilter => {
  const all = (name: string): readonly string[] => query.getAll(name).filter(Boolean)
  const seed = (query.get('seed') ?? '').trim()
  return {
    search: query.get('search') ?? '',
    systems: all('system'),
    workloads: all('workload'),
    faults: all('fault'),
    outcomes: all('outcome'),
    since: query.get('since') ?? '',
    // No run has a seed that is not a number.
    ...(seed === '' ? {} : { seed: Number(seed) }),
  }
}

/** `p99` sorts in ascending order, `-p99` in descending order. By default, the newest run comes first. */
const inOrder = (rows: readonly RunRow[], text: string): readonly RunRow[] => {
  const name = text.replace(/^-/, '')
  if (!Object.hasOwn(orders, name)) return rows
  const by = orders[name as Order]
  const direction = text.startsWith('-') ? -1 : 1
  return rows.toSorted((a, b) => {
    const [one, other] = [by(a), by(b)]
    if (one === other) return 0
    if (one === undefined || other === undefined) return one === undefined ? 1 : -1
    return one < other ? -direction : direction
  })
}

const counted = (rows: readonly RunRow[], of: (row: RunRow) => readonly string[]) =>
  [...tally(rows.flatMap(of).filter(Boolean))].sort(([a], [b]) => (a < b ? -1 : 1))
