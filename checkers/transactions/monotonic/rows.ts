/**
 * Jepsen's `monotonic` test of CockroachDB. Each `add` inserts a row with a number larger than all earlier ones, and
 * with its transaction's timestamp. The last read is sorted by timestamp and checked in O(rows log rows):
 * - `reordered`: the numbers decrease.
 * - `duplicated`: a number occurs twice.
 * - `lost`: a number is missing although its `add` was acknowledged before the read began.
 */
import type { Anomaly, Verdict } from '../../core/checker.ts'
import type { History, Operation } from '../../core/history/history.ts'
import { makeVerdict } from '../../shared/define-checker.ts'
import { compareNumbers, type ExactNumber, parseExactNumber } from '../../shared/exact-numbers.ts'
import { abbreviateList, pluralize } from '../../shared/format.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { parseReadRows, unexpectedPlainOperation } from '../isolation/plain.ts'

interface Row {
  readonly val: ExactNumber
  readonly sts: unknown
}

/** Parses a value as a row. Returns a list of one row, or an empty list. */
const parseRow = (value: unknown): readonly Row[] => {
  if (typeof value !== 'object' || value === null) return []
  const { val, sts } = value as { readonly [field in keyof Row]?: unknown }
  const number = parseExactNumber(val)
  return number === undefined ? [] : [{ val: number, sts }]
}

/** Whether the history has `add` operations, and thus comes from the row-based variant of the workload. */
export const hasRows = ({ fs }: History): boolean => fs.includes('add')

export const checkRows = (history: History, meter: ResourceMeter): Verdict => {
  const adds: Operation[] = []
  let last: Operation | undefined
  for (const operation of history.operations()) {
    meter.step()
    const { f } = operation.invoke
    if (f !== 'add' && f !== 'read') throw unexpectedPlainOperation(operation, '"add" or "read"')
    if (operation.outcome !== 'ok') continue
    if (f === 'add') adds.push(operation)
    else last = operation
  }
  if (last === undefined) return makeVerdict([], [], {}, 'no read completed')
  const read = last
  const rows = (parseReadRows(read) ?? []).flatMap(parseRow).toSorted((a, b) => compareNumbers(a.sts, b.sts))
  const numbers = new Set<ExactNumber>()
  const duplicated = rows.filter(({ val }) => numbers.has(val) || !numbers.add(val))
  const reordered = rows.filter(({ val }, at) => at > 0 && val < rows[at - 1]!.val)
  const lost = adds
    .filter(({ completion }) => completion!.index < read.invoke.index)
    .flatMap(({ completion }) => parseRow(completion!.value))
    .filter(({ val }) => !numbers.has(val))
  const toAnomaly = (type: string, found: readonly Row[], description: string): Anomaly | undefined =>
    found.length === 0
      ? undefined
      : {
          type,
          summary: `the last read (operation ${read.invoke.index}) ${description}: ${abbreviateList(found.map(({ val }) => String(val)))}`,
          ops: [read.invoke.index],
        }
  return makeVerdict(
    [
      toAnomaly('reordered', reordered, 'shows numbers with a later timestamp than larger ones'),
      toAnomaly('duplicated', duplicated, 'shows numbers twice'),
      toAnomaly('lost', lost, `lacks ${pluralize(lost.length, 'acknowledged number')}`),
    ],
    [],
    { rows: rows.length, acknowledged: adds.length },
    undefined,
  )
}
