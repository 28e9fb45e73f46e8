/**
 * Transactions of a few reads and writes on a few live keys, as Elle's generator makes them (`elle.txn/wr-txns`; Kingsbury &
 * Alvaro, VLDB 2020). What is written to a key are 1, 2, 3, …: each once, so that a read names its write. A key that was written
 * often enough gives way to a fresh one: short version orders are cheap to read and to judge.
 */
import type { Call } from '../../checkers/core/history/history.ts'
import type { Generator } from '../plugin/generator.ts'
import type { Options, OptionValues } from '../plugin/options.ts'
import type { Stream } from '../plugin/random.ts'
import { type Draws, iterateRandomly } from './basic.ts'

/** A transaction of operations `O`. */
export interface TransactionCall<O> extends Call {
  readonly f: 'txn'
  readonly value: readonly O[]
}

export interface TransactionHabits {
  /** How many keys are in use at a time. */
  readonly keys: number
  /** How often a key is written before a fresh one takes its place. */
  readonly writesPerKey: number
  /** The fewest and the most operations of a transaction. */
  readonly length: readonly [least: number, most: number]
  /** All live keys alike, or each twice as often as the one before it. */
  readonly choice: 'uniform' | 'exponential'
}

/** The operations of a data type. */
export interface TransactionalType<O> {
  readonly read: (key: number) => O
  readonly write: (key: number, value: number) => O
}

/** The habits as options of a workload. */
export const transactionOptions = {
  keys: {
    type: 'integer',
    summary: 'keys in use at a time',
    min: 1,
    max: 10_000,
    default: 10,
    drawn: [3, 10],
  },
  'key-choice': {
    type: 'choice',
    summary: 'whether all keys are used alike, or each twice as often as the one before it',
    choices: ['exponential', 'uniform'],
    default: 'exponential',
    drawn: ['exponential', 'uniform'],
  },
  'txn-length': {
    type: 'integer',
    summary: 'operations in a transaction at most',
    min: 1,
    max: 1000,
    default: 4,
    drawn: [2, 4, 8],
  },
  'writes-per-key': {
    type: 'integer',
    summary: 'writes to a key before a fresh one is used',
    min: 1,
    max: 1_000_000_000,
    default: 100,
  },
} as const satisfies Options

/** The habits that values of these options stand for. */
export const transactionHabits = (
  options: OptionValues<typeof transactionOptions>,
): TransactionHabits => ({
  keys: options.keys,
  writesPerKey: options['writes-per-key'],
  length: [1, options['txn-length']],
  choice: options['key-choice'],
})

/** Of more live keys only so many are drawn: the others would have a chance of less than one in 2^30. */
const MOST_DRAWN = 30

/** Transactions without end, half of their operations reads. */
export const transactions = <O>(
  chance: Stream,
  habits: TransactionHabits,
  type: TransactionalType<O>,
): Generator<TransactionCall<O>> =>
  iterateRandomly(chance, start(habits.keys), (draws, state) => {
    const count = draws.int(...habits.length)
    const value: O[] = []
    let now = state
    while (value.length < count) {
      const [operation, next] = drawOperation(draws, now, habits, type)
      value.push(operation)
      now = next
    }
    return [{ f: 'txn', value }, now]
  })

interface State {
  readonly live: readonly LiveKey[]
  /** The next key that nobody has used. */
  readonly fresh: number
}

interface LiveKey {
  readonly key: number
  readonly written: number
}

const start = (keys: number): State => {
  const live = Array.from({ length: keys }, (_, key) => ({ key, written: 0 }))
  return { live, fresh: keys }
}

const drawOperation = <O>(
  draws: Draws,
  { live, fresh }: State,
  { choice, writesPerKey }: TransactionHabits,
  { read, write }: TransactionalType<O>,
): readonly [O, State] => {
  const isRead = draws.int(0, 1) === 0
  const at = choice === 'uniform' ? draws.int(0, live.length - 1) : drawDoubling(draws, live.length)
  const { key, written } = live[at]!
  if (isRead) return [read(key), { live, fresh }]
  const worn = written + 1 >= writesPerKey
  const next = worn ? { key: fresh, written: 0 } : { key, written: written + 1 }
  return [write(key, written + 1), { live: live.with(at, next), fresh: worn ? fresh + 1 : fresh }]
}

/** A place, each with twice the chance of the one before it. */
const drawDoubling = (draws: Draws, places: number): number =>
  31 - Math.clz32(draws.int(1, 2 ** Math.min(places, MOST_DRAWN) - 1))
