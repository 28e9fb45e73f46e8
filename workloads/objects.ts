/**
 * Reads, writes and deletes of independent objects. Written values are unique, so each read identifies its write. If
 * the system promises linearizability, some writes are conditional: they expect the value that was last seen for the
 * key, or that the object does not exist. Others expect what was seen before that, which a correct store must refuse.
 * Read-after-write consistency says nothing about conditions, so that level sends none.
 */

import type { Model } from '../checkers/core/model.ts'
import casRegister from '../checkers/models/cas-register.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { linearizable } from '../checkers/strong-consistency/linearizable/index.ts'
import readAfterWrite from '../checkers/weak-consistency/read-after-write.ts'
import { defineWorkload, type Generator, type ObjectCall } from '../harness/index.ts'
import { limit, perKey, readKeys, type Stream, stream } from '../harness/run/generators/index.ts'
import { listReadCalls, threadsPerKeyOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

type Kind = ObjectCall['f'] | 'delete-if'

const deleteKinds = { none: [], plain: ['delete'], conditional: ['delete', 'delete-if'] } as const

/** One in this many conditions expects an old value. */
const CALLS_PER_OLD_CONDITION = 4

export default defineWorkload({
  summary: 'objects with read, write, delete and conditional writes',
  client: 'object',
  safe: ['read'],
  promises: promiseLevelsByWorkload.objects,
  options: {
    deletes: {
      type: 'choice',
      summary: 'conditional: some deletes expect a value, which not every store supports',
      choices: ['none', 'plain', 'conditional'],
      default: 'plain',
    },
    'threads-per-key': threadsPerKeyOption,
    'ops-per-key': {
      type: 'integer',
      summary: 'operations on an object before its threads use a new one',
      min: 1,
      max: 1_000_000,
      default: 60,
    },
  },
  plan({ random, options, level }) {
    const isLinearizable = level === 'linearizable'
    const all: readonly Kind[] = [
      ...(['read', 'read', 'read', 'read', 'write', 'write', 'cas', 'cas'] as const),
      ...deleteKinds[options.deletes],
    ]
    const kinds = all.filter((kind) => isLinearizable || (kind !== 'cas' && kind !== 'delete-if'))
    return {
      generator: perKey<ObjectCall>(options['threads-per-key'], (key) =>
        limit(
          options['ops-per-key'],
          object({
            kinds,
            stream: stream(random.fork(`key ${key}`).seed),
            value: 1,
            seen: null,
            seenBefore: null,
          }),
        ),
      ),
      final: (keys) => readKeys<ObjectCall>(listReadCalls(keys)),
      checkers: {
        ...(isLinearizable
          ? { linearizable: linearizable(casRegister as Model) }
          : { 'read-after-write': readAfterWrite.check }),
        stats: createStatsChecker({
          needs: [...new Set(kinds)].filter((kind) => kind !== 'delete-if'),
        }),
      },
    }
  },
})

interface State {
  /** The kinds of calls, each as often as its weight. */
  readonly kinds: readonly Kind[]
  readonly stream: Stream
  /** The next unused value for this key. */
  readonly value: number
  /** The value that the latest answer showed; null if the object did not exist. */
  readonly seen: number | null
  /** The value that answers showed before that one. */
  readonly seenBefore: number | null
}

/** Generates the calls for one key. */
const object = (state: State): Generator<ObjectCall> => ({
  step(context) {
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    const [at, afterKind] = state.stream.int(0, state.kinds.length - 1)
    const [condition, rest] = afterKind.int(1, CALLS_PER_OLD_CONDITION)
    const expected = condition === 1 ? state.seenBefore : state.seen
    const call = makeCall(state.kinds[at]!, state.value, expected)
    const next = object({ ...state, stream: rest, value: state.value + 1 })
    return { kind: 'call', call, at: context.time, thread, next }
  },
  update(_, event) {
    if (event.type !== 'ok' && (event.type !== 'fail' || event.f !== 'cas')) return this
    const seen = event.f === 'cas' ? event.value[event.type === 'ok' ? 1 : 2] : event.value
    if (seen === undefined || seen === state.seen) return this
    return object({ ...state, seen, seenBefore: state.seen })
  },
})

const makeCall = (kind: Kind, value: number, expected: number | null): ObjectCall => {
  switch (kind) {
    case 'write':
      return { f: 'write', value }
    case 'cas':
      return { f: 'cas', value: [expected, value] }
    case 'delete-if':
      return { f: 'cas', value: [expected, expected === null ? value : null] }
    default:
      return { f: kind, value: null }
  }
}
