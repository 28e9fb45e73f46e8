/**
 * Checks predicate reads (Adya's G2 with predicates; Jepsen's `adya.g2`). `insert` adds a row for a key unless either
 * of two tables already has one; with `otherTableOnly`, it searches only the table that it does not insert into. `scan`
 * reads the rows of a key twice in one transaction.
 * - `G2`: two inserts for one key succeeded, and each searched the other's table and missed its row. No serial order
 *   allows this.
 * - `phantom`: the two reads of a scan differ. ANSI repeatable read allows this; snapshot isolation does not.
 * - `G1a`: a scan returned the row of a failed insert. Read committed forbids this.
 *
 * If the level allows G2 or phantoms, they are counted in the statistics but not reported. O(operations · rows).
 */

import type { Anomaly, Checker, CheckerPlugin } from '../core/checker.ts'
import { type History, INVOKE, type Key, NEMESIS, NONE, OK } from '../core/history/history.ts'
import { fieldsOf } from '../core/js-values.ts'
import { appendTo } from '../core/maps.ts'
import { primitive, show, UnsupportedOperationError } from '../core/model.ts'
import { withRules } from '../core/rule.ts'
import { predicateRules } from '../rules/invariants.ts'
import { defineChecker, makeVerdict, unexpectedOperationError } from '../shared/define-checker.ts'
import { pluralize } from '../shared/format.ts'
import { isForbiddenAtLevel } from '../shared/isolation-lattice.ts'

const MAX_REPORTED = 10

/**
 * Takes the successful inserts of a key, and returns some that each searched the tables of the others. It returns at
 * least two if any two did.
 */
const findRivals = (history: History, positions: readonly number[]): readonly number[] => {
  const insertAt = (position: number) => fieldsOf(history.columns.value.at(position))
  const searchedBoth = positions.filter((one) => insertAt(one).otherTableOnly !== true)
  if (searchedBoth.length > 1) return searchedBoth
  const first = positions[0]!
  const rival = positions.find((one) => insertAt(one).table !== insertAt(first).table)
  return rival === undefined ? [] : [first, rival]
}

const describeSkew = (history: History, key: Key, positions: readonly number[]): Anomaly => {
  const ops = positions.slice(0, 2).map((position) => history.columns.index[position]!)
  const more = positions.length - ops.length
  return {
    type: 'G2',
    summary:
      `${ops.map((op) => `operation ${op}`).join(' and ')} each found no row of key ${key} and inserted one` +
      `${more === 0 ? '' : ` (and ${more} more did)`}: whichever came first, the other one must have found its row`,
    ops,
  }
}

const findPhantoms = (history: History, position: number, completion: number): readonly Anomaly[] => {
  const { value, index, process } = history.columns
  const found = value.at(completion)
  if (!isScan(found))
    throw new UnsupportedOperationError(
      `operation ${index[completion]}: value ${JSON.stringify(found)}: expected two lists of rows`,
    )
  const [first, second] = [found[0].map(primitive), found[1].map(primitive)]
  const added = second.filter((row) => !first.includes(row))
  const gone = first.filter((row) => !second.includes(row))
  if (added.length + gone.length === 0) return []
  const change = added.length > 0 ? [added.map(show), 'new'] : [gone.map(show), 'gone']
  return [
    {
      type: 'phantom',
      summary:
        `the scan of process ${process[position]} (operation ${index[position]}, ${history.moment(position)}) found ` +
        `${pluralize(first.length, 'row')} at first and ${second.length} later: ${String(change[0])} ${change[1]}`,
      ops: [index[position]!],
    },
  ]
}

const isScan = (value: unknown): value is readonly [readonly unknown[], readonly unknown[]] =>
  Array.isArray(value) && value.length === 2 && value.every(Array.isArray)

/**
 * Finds scans that returned a row whose inserts all failed (G1a). Call `findPhantoms` first, because it validates the
 * scan results.
 */
const findAbortedReads = (history: History): readonly Anomaly[] => {
  const operations = [...history.operations()]
  const nameRow = (key: unknown, row: unknown): string => JSON.stringify([key, row])
  const failed = new Map<string, number>()
  const inserted = new Set<string>()
  for (const { invoke, outcome } of operations) {
    const row = (invoke.value as { readonly row?: unknown } | null)?.row
    if (invoke.f !== 'insert' || row === undefined) continue
    if (outcome === 'fail') failed.set(nameRow(invoke.key, row), invoke.index)
    else inserted.add(nameRow(invoke.key, row))
  }
  return operations.flatMap(({ invoke, completion, outcome }) => {
    if (invoke.f !== 'scan' || outcome !== 'ok') return []
    return [...new Set((completion!.value as readonly unknown[][]).flat())].flatMap((row) => {
      const name = nameRow(invoke.key, row)
      const insert = failed.get(name)
      if (insert === undefined || inserted.has(name)) return []
      const summary =
        `operation ${invoke.index} found row ${JSON.stringify(row)} of key ${invoke.key}, ` +
        `but its insert, operation ${insert}, failed`
      return [{ type: 'G1a', summary, ops: [insert, invoke.index].sort((a, b) => a - b) }]
    })
  })
}

export const createPredicateChecker = (level: string): Checker =>
  withRules(
    [
      isForbiddenAtLevel(level, 'G2') && predicateRules['write-skew'],
      isForbiddenAtLevel(level, 'G-single') && predicateRules.phantom,
      isForbiddenAtLevel(level, 'G1a') && predicateRules['aborted-read'],
    ],
    defineChecker('predicate', (history, meter) => {
      const { type, process, partner, f, key, index } = history.columns
      const inserts = new Map<Key, number[]>()
      const phantoms: Anomaly[] = []
      let scans = 0
      for (let position = 0; position < history.length; position++) {
        if (type[position] !== INVOKE || process[position] === NEMESIS) continue
        meter.step()
        const name = history.fs[f[position]!]!
        if (name !== 'insert' && name !== 'scan')
          throw unexpectedOperationError(history, position, '"insert" or "scan"')
        if (key[position] === NONE)
          throw new UnsupportedOperationError(`operation ${index[position]}: no key: expected that of the rows`)
        const completion = partner[position]!
        if (completion === NONE || type[completion] !== OK) continue
        const rowKey = history.keys[key[position]!]!
        if (name === 'insert') {
          appendTo(inserts, rowKey, position)
        } else {
          scans++
          phantoms.push(...findPhantoms(history, position, completion))
        }
      }
      const skews = [...inserts]
        .map(([rowKey, positions]) => [rowKey, findRivals(history, positions)] as const)
        .filter(([, positions]) => positions.length > 1)
      const shown = skews.slice(0, MAX_REPORTED).map(([rowKey, positions]) => describeSkew(history, rowKey, positions))
      const stats = { keys: inserts.size, scans, G2: skews.length, phantom: phantoms.length }
      // A phantom is a G-single: the first read misses the insert (rw), and the second read sees it (wr).
      const anomalies = [
        ...(isForbiddenAtLevel(level, 'G2') ? shown : []),
        ...(isForbiddenAtLevel(level, 'G-single') ? phantoms.slice(0, MAX_REPORTED) : []),
        ...(isForbiddenAtLevel(level, 'G1a') ? findAbortedReads(history).slice(0, MAX_REPORTED) : []),
      ]
      const done = inserts.size + scans
      return makeVerdict(anomalies, [], stats, done === 0 ? 'no insert or scan completed' : undefined)
    }),
  )

export const predicateChecker = createPredicateChecker('serializable')

export default {
  summary: 'no phantoms: no two conflicting inserts, no rows that appear or disappear within a transaction',
  check: predicateChecker,
} satisfies CheckerPlugin
