/**
 * A grow-only set: every add carries a new element, a few reads run beside them to see how long an
 * element takes to show, and when the faults are healed and the cluster serves again every thread reads
 * the whole set, until all see the same or had time enough for it. The simplest question there is: is what was
 * acknowledged still there, at every node?
 */

import { setWith } from '../checkers/set.ts'
import { stats } from '../checkers/stats.ts'
import { iterate, milliseconds, unordered, untilAgreed } from '../harness/generators/index.ts'
import { defineWorkload, type SetCall } from '../harness/index.ts'

const read: SetCall = { f: 'read', value: null }

export default defineWorkload({
  summary: 'a grow-only set: is every acknowledged element on every node in the end?',
  client: 'set',
  safe: ['read'],
  options: {
    'adds-per-read': {
      type: 'integer',
      summary: 'adds between two reads of the whole set',
      min: 1,
      max: 1_000_000_000,
      default: 200,
      drawn: [10, 200],
    },
    'settle-ms': {
      type: 'integer',
      summary: 'time for replicas to converge at the end',
      unit: 'ms',
      min: 0,
      max: 600_000,
      default: 10_000,
    },
  },
  plan({ options, claimed }) {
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
      final: untilAgreed({
        reads: [read],
        seen: (elements) => unordered(elements as readonly number[]),
        withinNs: milliseconds(options['settle-ms']),
      }),
      checkers: {
        set: setWith({ linearizable: claimed === 'linearizable' }),
        stats: stats({ needs: ['add', 'read'] }),
      },
    }
  },
})
