/** Restricts a checker to the operations on keys of one CRDT type, plus all nemesis events. */

import { type Call, History } from '../../checkers/core/history/history.ts'
import { withRules } from '../../checkers/core/rule.ts'
import type { Checker } from '../../harness/index.ts'

export const restrictToType = <C extends Call>(type: string, check: Checker<C>): Checker<C> =>
  withRules(check.rules, (history, limits) => {
    const all = [...history]
    // Filter a completion by its invocation's key, because a malformed history may give it a different one.
    const events = all.filter((event, position) => {
      if (event.process === 'nemesis') return true
      const { key } = event.type === 'invoke' ? event : all[history.columns.partner[position]!]!
      return String(key).startsWith(`${type}/`)
    })
    return check(History.from<C>(events), limits)
  })
