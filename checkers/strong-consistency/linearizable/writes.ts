/**
 * Linearizability of the writes of registers, for systems whose reads may return any earlier state. Two
 * compare-and-sets that replace the same value break it, and so does one that succeeds on a value which an acknowledged
 * write had replaced. A failed compare-and-set is a read.
 */
import type { Checker } from '../../core/checker.ts'
import { FAIL, INVOKE, NEMESIS, NONE } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import { restrictHistory } from '../../shared/minimize.ts'
import { linearizable } from './index.ts'

export const linearizableWrites =
  (model: Model): Checker =>
  (history, limits) => {
    const { type, process, partner, f } = history.columns
    const writes: number[] = []
    for (let position = 0; position < history.length; position++) {
      if (type[position] !== INVOKE || process[position] === NEMESIS) continue
      const hasFailed = partner[position] !== NONE && type[partner[position]!] === FAIL
      if (history.fs[f[position]!] !== 'read' && !hasFailed) writes.push(position)
    }
    return linearizable(model)(restrictHistory(history, writes).history, limits)
  }
