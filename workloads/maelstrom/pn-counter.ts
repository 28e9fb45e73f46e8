/**
 * An eventually consistent counter: each node's final read must be the sum of all acknowledged adds and some
 * indeterminate ones.
 */

import { z } from 'zod'
import type { Verdict } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import { withRules } from '../../checkers/core/rule.ts'
import { createCounterChecker } from '../../checkers/data-types/counter/index.ts'
import { createStatsChecker } from '../../checkers/run/stats.ts'
import { findObservations } from '../../checkers/shared/fault-events.ts'
import type { Call, Checker, ProgramWorkload } from '../../harness/index.ts'
import { iterateRandomly, later, milliseconds, stream, untilAgreed } from '../../harness/run/generators/index.ts'
import { promiseLevelsByWorkload } from '../shared/promise-table.ts'
import {
  createMaelstromClaim,
  defineProgramClient,
  defineProgramWorkload,
  readRound,
  settleOptions,
  unknownUnlessSettled,
  withHints,
} from './shared.ts'

const read: Call = { f: 'read', value: null }
const readReply = z.object({ value: z.int() })
const MAX_DELTA = 4
const options = { settle: settleOptions.settle }

/**
 * Returns the counter checker, modified to omit the adds from the proof of a wrong final sum. Every add contributes to
 * the sum, so listing a few early adds would point the user to unrelated faults.
 */
const checkCounter = (reads: 'all' | 'final'): Checker => {
  const check = createCounterChecker({ reads })
  return withRules(check.rules, (history, limits) => {
    const verdict = check(history, limits)
    if (verdict.valid !== false || reads === 'all') return verdict
    const adds = [...history.operations()].filter(({ invoke }) => invoke.f === 'add')
    const addIndexes = new Set(adds.map(({ invoke }) => invoke.index))
    const [first, ...rest] = verdict.anomalies.map((one) => ({
      ...one,
      ops: one.ops.filter((index) => !addIndexes.has(index)),
    }))
    return { ...verdict, anomalies: [first!, ...rest] }
  })
}

const mentionStaleRead = (verdict: Verdict, history: History): readonly string[] => {
  const [main, last] = findObservations(history, 'messages')
  if (verdict.valid !== false || last?.staleRead === undefined) return []
  if (last.staleRead === main!.staleRead) return []
  return [`after the last add, ${last.staleRead}; a node sees the latest state after a write of its own`]
}

export const defineCounterWorkload = (summary: string, minDelta: number): ProgramWorkload =>
  defineProgramWorkload<Call, typeof options>({
    summary,
    claim: createMaelstromClaim('eventual', 'in the end, every node reads the sum of all deltas'),
    safe: ['read'],
    promises: promiseLevelsByWorkload.counter,
    options,
    plan({ random, options, level }) {
      /** The bounds of the final sum. An add with an unknown outcome may count or not. */
      const sum = { min: 0, max: 0 }
      const final = untilAgreed<Call>({
        reads: [read],
        seen: (value) => (sum.min <= Number(value) && Number(value) <= sum.max ? '' : undefined),
        withinNs: level === 'linearizable' ? 0 : milliseconds(options.settle),
        readRound,
      })
      return {
        observe: ({ type, f, value }) => {
          if (f !== 'add' || type === 'invoke' || type === 'fail') return
          sum.min += type === 'ok' ? Number(value) : Math.min(0, Number(value))
          sum.max += type === 'ok' ? Number(value) : Math.max(0, Number(value))
        },
        // Start with an add, so that even the shortest run has one.
        generator: iterateRandomly(stream(random.seed), true, (rng, isFirst) => [
          rng.int(0, 1) === 0 && !isFirst ? read : { f: 'add', value: rng.int(minDelta, MAX_DELTA) },
          false,
        ]),
        // Wait the full settling time: a correct sum can still become wrong if a late retry is counted twice.
        final: later(milliseconds(options.settle), final),
        checkers: {
          counter: withHints(
            unknownUnlessSettled(checkCounter(level === 'linearizable' ? 'all' : 'final')),
            mentionStaleRead,
          ),
          stats: createStatsChecker({ needs: ['add', 'read'] }),
        },
      }
    },
    open: defineProgramClient(() => async ({ f, value }, ask) => {
      if (f === 'read') return (await ask({ type: 'read' }, readReply)).value
      await ask({ type: 'add', delta: value })
      return value
    }),
  })

export default defineCounterWorkload(
  'a counter with increments and decrements: do all nodes read the sum in the end?',
  -5,
)
