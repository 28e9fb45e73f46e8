/** Arranges the cases of a hunt as tables of places against ways to fail. */
import type { MapCell, MapTable } from '../../../results/contracts/hunt-page.ts'
import { formatCount, printableLine } from '../../../results/report/text.ts'
import { maskSecrets } from '../../base/secrets.ts'
import type { Attempt, MapCase } from '../sweep/agenda.ts'

/** Further rows and columns are summed up in a last one, so that the page stays small. */
const MAX = { rows: 200, columns: 30 }

/** The unit of the runs that are not part of a systematic search. */
export const FULL_RUNS = 'fault'

/** The title and the caption of each unit's table, in the order of the page. */
const UNITS: Readonly<Record<string, readonly [title: string, caption: string]>> = {
  link: ['Links', 'Each row is a link that the calls use. It is cut while they go on.'],
  'kind of request': ['Requests', 'Each row is a request, and each column a way in which it fails.'],
  'kind of call': ['Slices', 'Each column is a way in which all the messages of a call arrive.'],
  'crash state': [
    'Power failures',
    'Each row is a moment at which the power fails. Each column says what becomes of the unsynced changes.',
  ],
  'recovered state': [
    'Writes after a recovery',
    'The store recovers, accepts more writes, and loses power again. If all changes are kept, it was only killed.',
  ],
  'disk call': ['Disk errors', 'Each row is a sync. It fails, or one of the writes before it does.'],
  'order of two calls': ['Orders of two calls', 'The call of the row is held while the call of the column runs.'],
  'order of a call and a restart': ['Restarts during a call', 'The call of the row is held while a service restarts.'],
  'kind of sync': ['Slow syncs', 'Each row is a sync that a request waits for.'],
  'changed file': ['File changes', 'Each row is a file that a call changes.'],
  service: ['Services', 'Each row is a service that is killed or restarts.'],
  [FULL_RUNS]: [
    'Faults in full runs',
    'Each column is a workload. A run counts for every fault that took effect in it; its finding names those it needs.',
  ],
}

type FindLinks = (attempt: Attempt) => MapCell['links']

/** Gives each name a position. The names beyond `max` share the last one. */
const assignPositions = (all: readonly string[], max: number) => {
  const names = [...new Set(all)]
  const labels = names.slice(0, max).map((name) => printableLine(maskSecrets(name), 300))
  if (names.length > max) labels.push(`${formatCount(names.length - max)} more`)
  return { labels, positions: new Map(names.map((name, nth) => [name, Math.min(nth, max)])) }
}

const buildTable = (cases: readonly MapCase[], findLinks: FindLinks): MapTable => {
  const { unit, isSecond } = cases[0]!
  const [title, caption] = UNITS[unit] ?? [unit, 'Each row is a place, and each column a way to fail.']
  const listRows = (some: readonly MapCase[]) => [...new Set(some.map(({ row }) => row))].toSorted()
  const broken = cases.filter(({ mark }) => mark === 'broken' || mark === 'known')
  const rows = assignPositions([...listRows(broken), ...listRows(cases)], MAX.rows)
  const columns = assignPositions(cases.map(({ column }) => column).toSorted(), MAX.columns)
  const grid = rows.labels.map((label) => ({ label, cells: columns.labels.map((): MapCell | null => null) }))
  for (const { row, column, mark, attempt } of cases) {
    const { cells } = grid[rows.positions.get(row)!]!
    const position = columns.positions.get(column)!
    const cell = cells[position] ?? { counts: {}, links: [] }
    cells[position] = cell
    cell.counts[mark] = (cell.counts[mark] ?? 0) + 1
    for (const link of mark === 'broken' && attempt ? findLinks(attempt) : [])
      if (!cell.links.some(({ text }) => text === link.text)) cell.links.push(link)
  }
  return { title: isSecond ? `${title}, as a second fault` : title, caption, columns: columns.labels, rows: grid }
}

export const buildMap = (cases: readonly MapCase[], findLinks: FindLinks): MapTable[] =>
  [...new Set([...Object.keys(UNITS), ...cases.map(({ unit }) => unit)])]
    .flatMap((unit) => [false, true].map((is) => cases.filter((one) => one.unit === unit && !!one.isSecond === is)))
    .filter((own) => own.length > 0)
    .map((own) => buildTable(own, findLinks))
