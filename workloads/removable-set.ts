/**
 * A set with removes. An element whose add was acknowledged may later be removed, and after that added again, which
 * shows a tombstone that wins for ever. After healing and a settling period, every thread reads the whole set. No
 * removed element may reappear, and no other acknowledged element may be missing.
 */

import { createStatsChecker } from '../checkers/run/stats.ts'
import { eventualChecker } from '../checkers/weak-consistency/eventual/index.ts'
import { defineWorkload, type Generator, type RemovableSetCall } from '../harness/index.ts'
import { later, milliseconds, type Stream, stream, unorderedKey, untilAgreed } from '../harness/run/generators/index.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { countMissing } from './shared/sets.ts'

const read: RemovableSetCall = { f: 'read', value: null }

/** One in this many calls is a read. */
const CALLS_PER_READ = 40
/** One in this many calls adds a removed element again. */
const CALLS_PER_RETURN = 8

export default defineWorkload({
  summary: 'a set with removes: are elements lost, or do removed ones come back?',
  client: 'removable-set',
  safe: ['read'],
  promises: promiseLevelsByWorkload.finalState,
  options: {
    settle: {
      type: 'duration',
      summary: 'pause before the final reads, and then the time for replicas to converge',
      unit: 'ms',
      min: 0,
      max: 600_000,
      default: 2000,
    },
  },
  plan({ random, options }) {
    const randomStream = stream(random.fork('removable-set').seed)
    const settleNs = milliseconds(options.settle)
    const [present, removed] = [new Set<number>(), new Set<number>()]
    return {
      observe: ({ type, f, value }) => {
        if (f === 'add' && type === 'ok') present.add(value)
        if (f === 'add' && type !== 'invoke' && type !== 'fail') removed.delete(value)
        // After an indeterminate remove, the element may or may not be present.
        if (f === 'remove' && type !== 'invoke' && type !== 'fail') present.delete(value)
        if (f === 'remove' && type === 'ok') removed.add(value)
      },
      generator: addAndRemove({ randomStream, nextElement: 0, present: [], removed: [] }),
      final: later(
        settleNs,
        untilAgreed({
          reads: [read],
          seen: (elements) => unorderedKey(elements as readonly number[]),
          countMissing: (value) => {
            const elements = value as readonly number[]
            return countMissing(present, elements) + elements.filter((one) => removed.has(one)).length
          },
          withinNs: settleNs,
        }),
      ),
      checkers: {
        eventual: eventualChecker,
        stats: createStatsChecker({ needs: ['add', 'remove', 'read'] }),
      },
    }
  },
})

interface State {
  readonly randomStream: Stream
  readonly nextElement: number
  /** Acknowledged elements for which no remove has been invoked. */
  readonly present: readonly number[]
  /** Elements whose remove was acknowledged, and for which no further add has been invoked. */
  readonly removed: readonly number[]
}

/**
 * Generates adds and removes in about equal numbers, with an occasional read. A remove picks a random element of
 * `present`.
 */
const addAndRemove = (state: State): Generator<RemovableSetCall> => ({
  step(context) {
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    const [call, next] = nextCall(state)
    return { kind: 'call', call, at: context.time, thread, next: addAndRemove(next) }
  },
  update(_, { type, f, value }) {
    if (type !== 'ok' || f === 'read') return this
    const list = f === 'add' ? 'present' : 'removed'
    return addAndRemove({ ...state, [list]: [...state[list], value] })
  },
})

const nextCall = (state: State): readonly [RemovableSetCall, State] => {
  const { nextElement, present, removed } = state
  const [kind, randomStream] = state.randomStream.int(0, CALLS_PER_READ - 1)
  if (kind === 0) return [read, { ...state, randomStream }]
  const take = (f: 'add' | 'remove', list: 'present' | 'removed'): [RemovableSetCall, State] => {
    const [at, rest] = randomStream.int(0, state[list].length - 1)
    const next = { ...state, randomStream: rest, [list]: state[list].toSpliced(at, 1) }
    return [{ f, value: state[list][at]! }, next]
  }
  if (kind % 2 === 0 && present.length > 0) return take('remove', 'present')
  if (kind % CALLS_PER_RETURN === 1 && removed.length > 0) return take('add', 'removed')
  return [
    { f: 'add', value: nextElement },
    { ...state, randomStream, nextElement: nextElement + 1 },
  ]
}
