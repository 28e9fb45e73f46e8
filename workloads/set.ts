/**
 * A grow-only set, which tests for lost writes: is every acknowledged element present on every node? Each add uses a
 * new element, and occasional reads measure how long elements take to become visible. Once the cluster has recovered,
 * every thread reads the whole set until all of them see every acknowledged element or the settling time is over.
 */

import { createStatsChecker } from '../checkers/run/stats.ts'
import { defineWorkload, type SetCall } from '../harness/index.ts'
import { iterate } from '../harness/run/generators/index.ts'
import { settleTimeOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { planFinalReads, selectSetChecker } from './shared/sets.ts'

const read: SetCall = { f: 'read', value: null }

export default defineWorkload({
  summary: 'a grow-only set: is every acknowledged element on every node in the end?',
  client: 'set',
  safe: ['read'],
  promises: promiseLevelsByWorkload.set,
  options: {
    'adds-per-read': {
      type: 'integer',
      summary: 'adds between two reads of the whole set',
      min: 1,
      max: 1_000_000_000,
      default: 200,
      drawn: [10, 200],
    },
    settle: settleTimeOption,
  },
  plan({ options, level, claimed }) {
    const period = options['adds-per-read'] + 1
    const generator = iterate<readonly [turn: number, element: number], SetCall>([1, 0], ([turn, element]) =>
      turn % period === 0 ? [read, [turn + 1, element]] : [{ f: 'add', value: element }, [turn + 1, element + 1]],
    )
    return {
      generator,
      ...planFinalReads(level, options.settle),
      checkers: {
        set: selectSetChecker(level, claimed),
        stats: createStatsChecker({ needs: ['add', 'read'] }),
      },
    }
  },
})
