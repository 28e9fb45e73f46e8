/**
 * Reads, writes and compare-and-sets on independent registers, checked at the promised level. Written values are unique
 * by default, so each read identifies its write and checking takes nearly linear time. Most compare-and-sets expect the
 * last value seen for their key, so that they succeed. The others expect the value before it, which a correct system
 * must refuse. A failed compare-and-set that reports the actual value counts as a read. At the end, every key is read
 * at every node.
 */

import type { Model } from '../checkers/core/model.ts'
import casRegister from '../checkers/models/cas-register.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { implies } from '../checkers/shared/promises.ts'
import { boundedStaleness } from '../checkers/weak-consistency/bounded-staleness/index.ts'
import { defineWorkload, type Generator, type Plan, type PlanContext, type RegisterCall } from '../harness/index.ts'
import { limit, perKey, type Stream, stream } from '../harness/run/generators/index.ts'
import { settleTimeOption, threadsPerKeyOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { planFinalReads, selectRegisterCheckers } from './shared/registers.ts'

/** The number of distinct values with `--option values=few`. */
const DISTINCT_VALUES = 5
/** One in this many compare-and-sets expects an old value. */
const CALLS_PER_OLD_CONDITION = 4

/** A hunt uses few values in one of this many runs. */
const RUNS_PER_FEW_VALUES = 8

export const registerOptions = {
  values: {
    type: 'choice',
    summary: 'unique: every written value is new; few: one of five values',
    choices: ['unique', 'few'],
    default: 'unique',
  },
  'threads-per-key': threadsPerKeyOption,
  'ops-per-key': {
    type: 'integer',
    summary: 'operations on a key before its threads use a new one',
    min: 1,
    max: 1_000_000_000,
    default: 150,
  },
  'reads-per-write': {
    type: 'integer',
    summary: 'reads for each write or compare-and-set',
    min: 0,
    max: 1_000_000_000,
    default: 1,
  },
  settle: settleTimeOption,
  'stale-ms': {
    type: 'integer',
    summary: 'adds bounded staleness to another promise: how long a read may return an overwritten value; 0: no limit',
    unit: 'ms',
    min: 0,
    max: 600_000,
    default: 0,
  },
} as const

/**
 * A run starts with one call of each kind. A short run would often miss one, especially at Maelstrom's 5 operations a
 * second.
 */
const FIRST_CALLS = ['write', 'cas', 'read', 'old-cas'] as const

const planRegisters = ({ random, options, level, claimed }: Context): Plan<RegisterCall> => {
  const unique = options.values !== 'few'
  const milliseconds = options['stale-ms']
  const generator = perKey<RegisterCall>(options['threads-per-key'], (key) =>
    limit(
      options['ops-per-key'],
      register({
        stream: stream(random.fork(`key ${key}`).seed),
        reads: options['reads-per-write'],
        unique,
        nextValue: 1,
        seen: 0,
        seenBefore: 0,
        firstCalls: key === 0 ? FIRST_CALLS : [],
      }),
    ),
  )
  return {
    generator,
    ...planFinalReads<RegisterCall>(level, options.settle),
    checkers: {
      ...selectRegisterCheckers({ level, claimed }, casRegister as Model),
      ...(milliseconds > 0 &&
        level !== 'bounded-staleness' && { 'bounded-staleness': boundedStaleness({ milliseconds }) }),
      stats: createStatsChecker({ needs: ['read', 'write', 'cas'] }),
    },
  }
}

export default defineWorkload({
  summary: 'independent registers with read, write and compare-and-set',
  client: 'register',
  safe: ['read'],
  promises: promiseLevelsByWorkload.registers,
  options: registerOptions,
  // Repeated values show a write that is skipped because it seems to change nothing. Only linearizability can be
  // checked without knowing the write that each read saw, and few threads keep that search short.
  drawOptions: ({ model }, random) =>
    implies(model, 'linearizable') && random.int(1, RUNS_PER_FEW_VALUES) === 1
      ? { values: 'few', 'threads-per-key': '2' }
      : {},
  plan: (context) => planRegisters(context),
})

type Context = PlanContext<typeof registerOptions, keyof typeof promiseLevelsByWorkload.registers>

interface State {
  readonly stream: Stream
  /** The number of reads per write or compare-and-set. */
  readonly reads: number
  readonly unique: boolean
  /** The next unused value for this key. */
  readonly nextValue: number
  /** The last value observed in the register. */
  readonly seen: number
  /** The value observed before that one. Nobody writes 0 if values are unique. */
  readonly seenBefore: number
  /** The types of the calls to make first. Once this list is empty, calls are random. */
  readonly firstCalls: readonly (RegisterCall['f'] | 'old-cas')[]
}

/** Generates the calls for one key. Writes and compare-and-sets are equally likely. */
const register = (state: State): Generator<RegisterCall> => ({
  step(context) {
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    const readWeight = 2 * state.reads
    const [kind, afterKind] = state.stream.int(0, readWeight + 1)
    const [reusedValue, afterValue] = afterKind.int(0, DISTINCT_VALUES - 1)
    const [condition, rest] = afterValue.int(1, CALLS_PER_OLD_CONDITION)
    const cas = condition === 1 ? 'old-cas' : 'cas'
    const to = state.unique ? state.nextValue : reusedValue
    const randomKind = kind < readWeight ? 'read' : kind === readWeight ? 'write' : cas
    const [f = randomKind, ...firstCalls] = state.firstCalls
    const call: RegisterCall =
      f === 'read'
        ? { f, value: null }
        : f === 'write'
          ? { f, value: to }
          : { f: 'cas', value: [f === 'cas' ? state.seen : state.seenBefore, to] }
    const nextValue = call.f === 'read' ? state.nextValue : state.nextValue + 1
    const next = register({ ...state, stream: rest, nextValue, firstCalls })
    return { kind: 'call', call, at: context.time, thread, next }
  },
  update(_, event) {
    const seen = event.error === undefined ? findObservedValue(event) : undefined
    if (seen === undefined || seen === null || seen === state.seen) return this
    return register({ ...state, seen, seenBefore: state.seen })
  },
})

/** The register's value according to a completion, if it reveals one. */
const findObservedValue = (event: RegisterCall & { readonly type: string }): number | null | undefined => {
  if (event.type === 'ok') return event.f === 'cas' ? event.value[1] : event.value
  return event.type === 'fail' && event.f === 'cas' ? event.value[2] : undefined
}
