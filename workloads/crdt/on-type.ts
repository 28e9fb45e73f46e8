/** Judges the objects of one type alone: faults and phases, and the operations on keys of that type. */

import { type Call, History } from '../../checkers/core/history/history.ts'
import type { Checker } from '../../harness/index.ts'

export const onType =
  <C extends Call>(type: string, check: Checker<C>): Checker<C> =>
  (history, limits) => {
    const all = [...history]
    // A completion follows its invocation, even if a damaged history gives it another key.
    const events = all.filter((event, position) => {
      if (event.process === 'nemesis') return true
      const { key } = event.type === 'invoke' ? event : all[history.columns.partner[position]!]!
      return String(key).startsWith(`${type}/`)
    })
    return check(History.from<C>(events), limits)
  }
