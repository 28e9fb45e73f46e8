/**
 * A grow-only set: every add carries a new element, a few reads run beside them to see how long an
 * element takes to show, and when the faults are healed and the cluster serves again every thread reads
 * the whole set, until all see every acknowledged element or the settling time is over. The simplest question there
 * is: is what was acknowledged still there, at every node?
 */

import { stats } from '../checkers/run/stats.ts'
import { iterate } from '../harness/generators/index.ts'
import { defineWorkload, type SetCall } from '../harness/index.ts'
import { settleOption } from './shared/keys.ts'
import { promiseTable } from './shared/promise-table.ts'
import { checkSet, planFinalReads } from './shared/sets.ts'

const read: SetCall = { f: 'read', value: null }

export default defineWorkload({
  summary: 'a grow-only set: is every acknowledged element on every node in the end?',
  client: 'set',
  safe: ['read'],
  promises: promiseTable.set,
  options: {
    'adds-per-read': {
      type: 'integer',
      summary: 'adds between two reads of the whole set',
      min: 1,
      max: 1_000_000_000,
      default: 200,
      drawn: [10, 200],
    },
    'settle-ms': settleOption,
  },
  plan({ options, level }) {
    const period = options['adds-per-read'] + 1
    const generator = iterate<readonly [turn: number, element: number], SetCall>(
      [1, 0],
      ([turn, element]) =>
        turn % period === 0
          ? [read, [turn + 1, element]]
          : [{ f: 'add', value: element }, [turn + 1, element + 1]],
    )
    return {
      generator,
      ...planFinalReads(level, options['settle-ms']),
      checkers: {
        set: checkSet(level),
        stats: stats({ needs: ['add', 'read'] }),
      },
    }
  },
})
