/** For tests: runs the checks for an in-progress history on prefixes of a complete one. */

import { type Checker, unlimited } from '../../checkers/core/checker.ts'
import { History } from '../../checkers/core/history/history.ts'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import { RUN_IN_PROGRESS_EVENT } from '../../checkers/shared/quiescence.ts'
import { restrictToSettledAnomalies } from '../judge/growing/settled.ts'

/** Checks `count` evenly spaced prefixes, and lists the anomalies that would stop a run as `length: checker type`. */
export const listPrefixAnomalies = (
  history: History,
  checkers: Readonly<Record<string, Checker>>,
  count = history.length,
): readonly string[] => {
  const events = [...history].filter(({ value }) => fieldsOf(value).phase !== 'end')
  const lengths = Array.from({ length: count }, (_, nth) => Math.ceil(((nth + 1) * events.length) / count))
  return [...new Set(lengths)].flatMap((length) => {
    const { index = 0, time = 0 } = events[length - 1] ?? {}
    const prefix = History.from([...events.slice(0, length), { ...RUN_IN_PROGRESS_EVENT, index: index + 1, time }])
    return Object.entries(restrictToSettledAnomalies(checkers)).flatMap(([name, check]) => {
      const verdict = check(prefix, unlimited)
      return verdict.valid === false ? verdict.anomalies.map(({ type }) => `${length}: ${name} ${type}`) : []
    })
  })
}
