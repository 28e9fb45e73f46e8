/**
 * Generates short read/write transactions over a small pool of active keys, like Elle's generator (`elle.txn/wr-txns`;
 * Kingsbury & Alvaro, VLDB 2020).
 *
 * The values written to each key are 1, 2, 3, …, so every read identifies the write that it observed. After
 * `writesPerKey` writes, a fresh key replaces the old one, because short version orders are cheap to read and to check.
 *
 * Example: with active keys [0, 1] and two writes per key, writing 1 and then 2 to key 0 changes the active keys to [2,
 * 1].
 */
import type { Call } from '../../../checkers/core/history/history.ts'
import type { Generator } from '../../plugin/generator.ts'
import type { Options, OptionValues } from '../../plugin/options.ts'
import type { Stream } from '../../plugin/random.ts'
import { type Draws, iterateRandomly } from './basic.ts'

/** A call that runs one transaction. `O` is the type of its micro-operations. */
export interface TransactionCall<O> extends Call {
  readonly f: 'txn'
  readonly value: readonly O[]
}

export interface TransactionSettings {
  /** How many keys are in use at a time. */
  readonly keys: number
  /** How many writes a key receives before a fresh key replaces it. */
  readonly writesPerKey: number
  /** The minimum and maximum number of operations in a transaction. */
  readonly length: readonly [least: number, most: number]
  /** The distribution over active keys: uniform, or each key twice as likely as the previous one. */
  readonly choice: 'uniform' | 'exponential'
}

/** Constructors for the read and write operations of a data type. */
export interface TransactionalType<O> {
  readonly read: (key: number) => O
  readonly write: (key: number, value: number) => O
}

/** The workload options that configure the transaction generator. */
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

/** Converts the values of `transactionOptions` to the generator's settings. */
export const transactionSettings = (options: OptionValues<typeof transactionOptions>): TransactionSettings => ({
  keys: options.keys,
  writesPerKey: options['writes-per-key'],
  length: [1, options['txn-length']],
  choice: options['key-choice'],
})

/**
 * The exponential distribution uses at most this many keys. With more, the rarest would have a probability below 2^-30.
 */
const MAX_EXPONENTIAL_KEYS = 30

/** Generates transactions forever. Each operation is a read with probability 1/2. */
export const transactions = <O>(
  chance: Stream,
  settings: TransactionSettings,
  type: TransactionalType<O>,
): Generator<TransactionCall<O>> =>
  iterateRandomly(chance, start(settings.keys), (draws, state) => {
    const count = draws.int(...settings.length)
    const value: O[] = []
    let now = state
    while (value.length < count) {
      const [operation, next] = drawOperation(draws, now, settings, type)
      value.push(operation)
      now = next
    }
    return [{ f: 'txn', value }, now]
  })

interface State {
  readonly live: readonly LiveKey[]
  /** The next unused key. */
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
  { choice, writesPerKey }: TransactionSettings,
  { read, write }: TransactionalType<O>,
): readonly [O, State] => {
  const isRead = draws.int(0, 1) === 0
  const at = choice === 'uniform' ? draws.int(0, live.length - 1) : pickExponentially(draws, live.length)
  const { key, written } = live[at]!
  if (isRead) return [read(key), { live, fresh }]
  const worn = written + 1 >= writesPerKey
  const next = worn ? { key: fresh, written: 0 } : { key, written: written + 1 }
  return [write(key, written + 1), { live: live.with(at, next), fresh: worn ? fresh + 1 : fresh }]
}

/** Picks a random index below `places`. Each index is twice as likely as the previous one. */
const pickExponentially = (draws: Draws, places: number): number =>
  31 - Math.clz32(draws.int(1, 2 ** Math.min(places, MAX_EXPONENTIAL_KEYS) - 1))
