/**
 * Checks that the writes to registers are linearizable, for systems that allow stale reads. Violations include two
 * compare-and-sets that replace the same value, and a compare-and-set that succeeds on a value that an acknowledged
 * write had already replaced. A failed compare-and-set counts as a read, so it is ignored.
 */

import type { Checker } from '../../core/checker.ts'
import { FAIL, INVOKE, NEMESIS, NONE } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import { onlyIfBroken, withRules } from '../../core/rule.ts'
import { objectRules } from '../../rules/registers.ts'
import { restrictHistory } from '../../shared/minimize.ts'
import { linearizable } from './index.ts'

export const linearizableWrites = (model: Model): Checker =>
  withRules([objectRules['false-condition'], onlyIfBroken(objectRules.linearizable)], (history, limits) => {
    const { type, process, partner, f } = history.columns
    const writes: number[] = []
    for (let position = 0; position < history.length; position++) {
      if (type[position] !== INVOKE || process[position] === NEMESIS) continue
      const hasFailed = partner[position] !== NONE && type[partner[position]!] === FAIL
      if (history.fs[f[position]!] !== 'read' && !hasFailed) writes.push(position)
    }
    return linearizable(model)(restrictHistory(history, writes).history, limits)
  })
