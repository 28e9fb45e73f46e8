/**
 * Reads histories with predicate reads, in the format of Elle's `closed-predicate` checker:
 *
 * - `["insert", key, value]` and `["delete", key]` are writes;
 * - `["rp", predicate, {key: value, …}]` reads all rows whose values match: `"true"`, `["=", 2]` or `["mod", 2, 0]`;
 * - an operation `init` with a map of rows gives the initial state.
 *
 * A predicate read becomes one read per returned row, plus a `PredicateScan` that accounts for the rows it did not
 * return.
 */
import { type EventInput, History, INVOKE, NEMESIS } from '../../core/history/history.ts'
import { TRANSACTION } from '../../core/history/values.ts'
import { isRecord } from '../../core/js-values.ts'
import { primitive, UnsupportedOperationError } from '../../core/model.ts'

export interface PredicateScan {
  /** The transaction that ran the scan. `step` is the number of its micro-operations that came before the scan. */
  readonly transaction: number
  readonly step: number
  /** The predicate in words. */
  readonly text: string
  readonly matches: (value: unknown) => boolean
  /** The keys of the rows that the scan returned, as strings. */
  readonly rows: ReadonlySet<string>
}

export interface RowHistory {
  /** The history rewritten to use only reads and writes. Indexes and times are preserved. */
  readonly history: History
  /** The predicate reads, sorted by transaction and then by position within the transaction. */
  readonly scans: readonly PredicateScan[]
  readonly initials: Readonly<Record<string, unknown>> | undefined
  /** Rows that a scan returned although they do not match its predicate. */
  readonly strays: readonly { readonly index: number; readonly summary: string }[]
}

const ROW_OPERATIONS: readonly unknown[] = ['rp', 'insert', 'delete']

const isRowStep = (step: unknown): boolean => Array.isArray(step) && ROW_OPERATIONS.includes(step[0])

/** Whether a history has predicate reads, inserts, deletes or an `init`. O(events) */
export const hasRowOperations = ({ fs, length, columns: { value, process } }: History): boolean => {
  if (fs.includes('init') || value.transactions.fs.some((f) => ROW_OPERATIONS.includes(f))) return true
  for (let at = 0; at < length; at++) {
    if (value.kind[at] === TRANSACTION || process[at] === NEMESIS) continue
    const steps = value.at(at)
    if (Array.isArray(steps) && steps.some(isRowStep)) return true
  }
  return false
}

/**
 * Rewrites inserts, deletes and predicate reads as plain reads and writes. O(micro-operations + rows)
 * @param initialKeys rows that exist from the start, even if no operation names them
 * @throws UnsupportedOperationError
 */
export const readRows = (history: History, initialKeys: readonly string[]): RowHistory =>
  hasRowOperations(history)
    ? new RowReader(history).read(initialKeys)
    : { history, scans: [], initials: undefined, strays: [] }

/** Converts numeric keys to strings. Scans return rows as JSON objects, whose keys are always strings. */
const rowKey = (key: unknown): unknown => (typeof key === 'number' ? String(key) : key)

const parsePredicate = (predicate: unknown, index: number): Pick<PredicateScan, 'text' | 'matches'> => {
  if (predicate === true || predicate === 'true') return { text: 'all rows', matches: (value) => value !== null }
  const [operator, first, second] = Array.isArray(predicate) ? (predicate as unknown[]) : []
  if (operator === '=' && first !== undefined)
    return {
      text: `the rows with value ${JSON.stringify(first)}`,
      matches: (value) => value !== null && primitive(value) === primitive(first),
    }
  if (operator === 'mod' && typeof first === 'number' && first !== 0 && typeof second === 'number')
    return {
      text: `the rows with value mod ${first} = ${second}`,
      matches: (value) => typeof value === 'number' && ((value % first) + first) % first === second,
    }
  throw new UnsupportedOperationError(
    `operation ${index}: predicate ${JSON.stringify(predicate)}: expected "true", ["=", value] or ["mod", divisor, remainder]`,
  )
}

class RowReader {
  private readonly scans: PredicateScan[] = []
  private readonly strays: RowHistory['strays'][number][] = []
  private initials: RowHistory['initials']
  private transactions = 0

  constructor(private readonly history: History) {}

  read(initialKeys: readonly string[]): RowHistory {
    const { history, scans, strays } = this
    const { type, process, partner } = history.columns
    const converted = new Map<number, unknown>()
    const events = Array.from({ length: history.length }, (_, at): EventInput => {
      const event = history.event(at)
      if (process[at] === NEMESIS) return event
      if (type[at] === INVOKE) converted.set(at, this.convert(at))
      const value = converted.get(type[at] === INVOKE ? at : partner[at]!)
      if (event.f !== 'init') return { ...event, value }
      // Record `init` as a failed transaction: that registers its keys and has no other effect.
      return { ...event, f: 'txn', type: type[at] === INVOKE ? 'invoke' : 'fail', value }
    })
    const plain = History.from(events)
    plain.columns.value.transactions.push(initialKeys.map((key) => ['r', key, null]))
    plain.hasRealTime = history.hasRealTime
    return { history: plain, scans, initials: this.initials, strays }
  }

  private convert(position: number): unknown {
    const { invoke, completion, outcome } = this.history.operation(position)
    const { index } = invoke
    const transaction = this.transactions++
    const value: unknown = outcome === 'ok' ? completion!.value : invoke.value
    if (invoke.f === 'init') {
      if (!isRecord(value) || outcome !== 'ok' || this.initials !== undefined)
        throw new UnsupportedOperationError(`operation ${index}: expected one successful init, with a map of rows`)
      this.initials = value
      return Object.keys(value).map((key) => ['r', key, null])
    }
    if (!Array.isArray(value) || !value.every(Array.isArray)) return value
    const steps: unknown[] = []
    for (const [f, key, argument] of value as readonly (readonly unknown[])[]) {
      if (f === 'delete') steps.push(['w', rowKey(key), null])
      else if (f !== 'rp') steps.push([f === 'insert' ? 'w' : f, rowKey(key), argument])
      else if (outcome === 'ok') {
        const predicate = parsePredicate(key, index)
        const rows = this.readResult(argument, predicate, index)
        this.scans.push({
          ...predicate,
          transaction,
          step: steps.length,
          rows: new Set(Object.keys(rows)),
        })
        for (const [row, found] of Object.entries(rows)) steps.push(['r', row, found])
      }
    }
    return steps
  }

  private readResult(
    rows: unknown,
    { text, matches }: Pick<PredicateScan, 'text' | 'matches'>,
    index: number,
  ): Readonly<Record<string, unknown>> {
    if (!isRecord(rows))
      throw new UnsupportedOperationError(
        `operation ${index}: rows ${JSON.stringify(rows)}: expected a map of keys to values`,
      )
    for (const [key, value] of Object.entries(rows))
      if (!matches(value))
        this.strays.push({
          index,
          summary: `operation ${index} read ${text}, and got ${key} = ${JSON.stringify(value)}, which is not one of them`,
        })
    return rows
  }
}
