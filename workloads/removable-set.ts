/**
 * A set from which elements are removed as well: every add carries a new element, some time after its acknowledgement
 * it is removed, once. When the faults are healed and the replicas have had time to agree, every thread reads
 * the whole set: nothing that was removed may be back, nothing that was added gone.
 */

import { stats } from '../checkers/run/stats.ts'
import { eventual } from '../checkers/weak-consistency/eventual/index.ts'
import {
  later,
  milliseconds,
  type Stream,
  stream,
  unordered,
  untilAgreed,
} from '../harness/generators/index.ts'
import { defineWorkload, type Generator, type RemovableSetCall } from '../harness/index.ts'
import { promiseTable } from './shared/promise-table.ts'
import { countMissing } from './shared/sets.ts'

const read: RemovableSetCall = { f: 'read', value: null }

/** One call of so many is a read. */
const READS = 40

export default defineWorkload({
  summary: 'a set with removes: are elements lost, or do removed ones come back?',
  client: 'removable-set',
  safe: ['read'],
  promises: promiseTable.finalState,
  options: {
    'settle-ms': {
      type: 'integer',
      summary: 'pause before the final reads, and then the time for replicas to converge',
      unit: 'ms',
      min: 0,
      max: 600_000,
      default: 2000,
    },
  },
  plan({ random, options }) {
    const chance = stream(random.fork('removable-set').seed)
    const settleNs = milliseconds(options['settle-ms'])
    const [present, removed] = [new Set<number>(), new Set<number>()]
    return {
      observe: ({ type, f, value }) => {
        if (f === 'add' && type === 'ok') present.add(value)
        // After a remove of unknown outcome, the element may be there or not.
        if (f === 'remove' && type !== 'invoke' && type !== 'fail') present.delete(value)
        if (f === 'remove' && type === 'ok') removed.add(value)
      },
      generator: changes({ chance, fresh: 0, present: [] }),
      final: later(
        settleNs,
        untilAgreed({
          reads: [read],
          seen: (elements) => unordered(elements as readonly number[]),
          countMissing: (value) => {
            const elements = value as readonly number[]
            return (
              countMissing(present, elements) + elements.filter((one) => removed.has(one)).length
            )
          },
          withinNs: settleNs,
        }),
      ),
      checkers: { eventual, stats: stats({ needs: ['add', 'remove', 'read'] }) },
    }
  },
})

interface State {
  readonly chance: Stream
  readonly fresh: number
  /** Acknowledged elements that nobody has tried to remove. */
  readonly present: readonly number[]
}

/** Half adds, half removes of elements drawn from those that are there. */
const changes = (state: State): Generator<RemovableSetCall> => ({
  step(context) {
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    const [call, next] = nextOf(state)
    return { kind: 'call', call, at: context.time, thread, next: changes(next) }
  },
  update(_, { type, f, value }) {
    if (type !== 'ok' || f !== 'add') return this
    return changes({ ...state, present: [...state.present, value] })
  },
})

const nextOf = ({ chance, fresh, present }: State): readonly [RemovableSetCall, State] => {
  const [kind, then] = chance.int(0, READS - 1)
  if (kind === 0) return [read, { chance: then, fresh, present }]
  if (kind % 2 === 1 || present.length === 0)
    return [
      { f: 'add', value: fresh },
      { chance: then, fresh: fresh + 1, present },
    ]
  const [at, rest] = then.int(0, present.length - 1)
  const value = present[at]!
  return [
    { f: 'remove', value },
    { chance: rest, fresh, present: present.toSpliced(at, 1) },
  ]
}
