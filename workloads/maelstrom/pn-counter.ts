/** A counter that converges: the last read of each node is the sum of all acknowledged adds and of some uncertain ones. */
import { z } from 'zod'
import { counterWith } from '../../checkers/data-types/counter/index.ts'
import { stats } from '../../checkers/run/stats.ts'
import {
  iterateRandomly,
  later,
  milliseconds,
  readByAll,
  stream,
  timeLimit,
} from '../../harness/generators/index.ts'
import type { Call, ProgramWorkload } from '../../harness/index.ts'
import { promiseTable } from '../shared/promise-table.ts'
import {
  afterFinalReads,
  defineProgramWorkload,
  LAST_ROUND_NS,
  openWith,
  promise,
  settleOption,
} from './shared.ts'

const read: Call = { f: 'read', value: null }
const answer = z.object({ value: z.int() })
const MOST_DELTA = 4

export const defineCounter = (summary: string, leastDelta: number): ProgramWorkload =>
  defineProgramWorkload<Call, typeof settleOption>({
    summary,
    claim: promise('eventual', 'in the end, every node reads the sum of all deltas'),
    safe: ['read'],
    promises: promiseTable.counter,
    options: settleOption,
    plan({ random, options, level }) {
      return {
        generator: iterateRandomly(stream(random.seed), null, (draws) => [
          draws.int(0, 1) === 0 ? read : { f: 'add', value: draws.int(leastDelta, MOST_DELTA) },
          null,
        ]),
        // A sum that is right may still become wrong, when a late retry counts twice. So the reads wait for the whole time.
        final: later(
          milliseconds(options['settle-ms']),
          timeLimit(LAST_ROUND_NS, readByAll([read])),
        ),
        checkers: {
          counter: afterFinalReads(
            counterWith({ reads: level === 'linearizable' ? 'all' : 'final' }),
          ),
          stats: stats({ needs: ['add', 'read'] }),
        },
      }
    },
    open: openWith(() => async ({ f, value }, ask) => {
      if (f === 'read') return (await ask({ type: 'read' }, answer)).value
      await ask({ type: 'add', delta: value })
      return value
    }),
  })

export default defineCounter(
  'a counter with increments and decrements: do all nodes read the sum in the end?',
  -5,
)
