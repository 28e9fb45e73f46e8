/**
 * Checks that `generate` never returns the same ID twice (`duplicated`). It is like Jepsen's `unique-ids`, except that
 * an ok completion without a value makes the verdict unknown instead of counting as the ID nil. O(n).
 */

import type { Anomaly, Checker, CheckerPlugin, Stats } from '../core/checker.ts'
import { type History, INVOKE, NEMESIS, OK } from '../core/history/history.ts'
import { type Primitive, primitive, show, UnsupportedOperationError } from '../core/model.ts'
import { withRules } from '../core/rule.ts'
import { idRules } from '../rules/invariants.ts'
import { definePerKeyChecker, makeVerdict, unexpectedOperationError } from '../shared/define-checker.ts'
import { abbreviateList, makeAnomaly, pluralize } from '../shared/format.ts'

export const uniqueIdsChecker: Checker = withRules(
  Object.values(idRules),
  definePerKeyChecker('unique-ids', (history, meter) => {
    const { type, process, f, value, partner, index } = history.columns
    const firstReturnedAt = new Map<Primitive, number>()
    const duplicates = new Map<Primitive, Duplicate>()
    let attempted = 0
    let acknowledged = 0
    for (let position = 0; position < history.length; position++) {
      meter.step()
      if (process[position] === NEMESIS) continue
      if (history.fs[f[position]!] !== 'generate') throw unexpectedOperationError(history, position, 'generate')
      if (type[position] === INVOKE) attempted++
      if (type[position] !== OK) continue
      acknowledged++
      const id = primitive(value.at(position))
      if (id === null)
        throw new UnsupportedOperationError(`operation ${index[partner[position]!]}: generate completed without an id`)
      const first = firstReturnedAt.get(id)
      if (first === undefined) firstReturnedAt.set(id, position)
      else {
        const known = duplicates.get(id)
        if (known === undefined) duplicates.set(id, { first, second: position, times: 2 })
        else known.times++
      }
      meter.bytes = firstReturnedAt.size * 40 + duplicates.size * 80
    }
    const stats: Stats = {
      attempted,
      acknowledged,
      duplicated: duplicates.size,
      ...findRange(firstReturnedAt),
    }
    const vacuous = acknowledged === 0 ? 'no id was generated' : undefined
    return makeVerdict([formatDuplicated(history, duplicates)], [], stats, vacuous)
  }),
)

/**
 * An ID that was returned repeatedly: the positions of the first two completions that returned it, and how many did.
 */
interface Duplicate {
  readonly first: number
  readonly second: number
  times: number
}

const formatDuplicated = (history: History, duplicates: ReadonlyMap<Primitive, Duplicate>): Anomaly | undefined => {
  const [example] = duplicates
  if (example === undefined) return undefined
  const [id, { first, second, times }] = example
  const { partner, process } = history.columns
  const receivers = [first, second].map((position) => `process ${process[position]} at ${history.moment(position)}`)
  const ids = [...duplicates.keys()]
  const summary =
    `${pluralize(ids.length, 'id')} given more than once: ${abbreviateList(ids.map(show))}; ` +
    `${show(id)} was given ${times} times, first to ${receivers.join(' and then to ')}`
  return makeAnomaly(history, 'duplicated', summary, [partner[first]!, partner[second]!], ids)
}

/** The lowest and the highest ID, if all IDs are numbers. */
const findRange = (firstReturnedAt: ReadonlyMap<Primitive, number>): Stats => {
  let lowest = Number.POSITIVE_INFINITY
  let highest = Number.NEGATIVE_INFINITY
  for (const id of firstReturnedAt.keys()) {
    if (typeof id !== 'number') return {}
    lowest = Math.min(lowest, id)
    highest = Math.max(highest, id)
  }
  return firstReturnedAt.size === 0 ? {} : { lowest, highest }
}

export default {
  summary: 'every generated ID is unique',
  check: uniqueIdsChecker,
} satisfies CheckerPlugin
