/** Infers the model of a history from another tool, by its operations and their values. */

import { type History, NEMESIS } from '../../checkers/core/history/history.ts'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import { UsageError } from '../base/errors.ts'
import type { CheckerChoice } from './input.ts'
import {
  everyArgumentMatches,
  everyResultMatches,
  findLockTokens,
  hasOnlyMicroOperations,
  isRegister,
  readsListWrittenValues,
  repeatsValues,
  returnsWrittenValues,
} from './values.ts'

type ModelChoice = CheckerChoice & { readonly model: string }

/** A model or checker, and its operations. It matches a history that uses only these operations. */
interface Signature {
  readonly name: string
  readonly fs: readonly string[]
  /** Whether the history's values fit this model. Needed if other models use the same operation names. */
  readonly fits?: (history: History) => boolean
  /** The consistency level to use, if the checker of this name does not support all these operations. */
  readonly consistency?: readonly [string]
}

const isNumber = (value: unknown): boolean => typeof value === 'number'
const isText = (value: unknown): boolean => typeof value === 'string'
const isMap = (value: unknown): boolean => typeof value === 'object' && !Array.isArray(value)
const isLogCalls = (value: unknown): boolean =>
  Array.isArray(value) && value.every((call) => Array.isArray(call) && ['send', 'poll', 'rebalance'].includes(call[0]))

const ETCD_FS = ['range', 'txn', 'leaseGrant', 'leaseRevoke', 'compact', 'defragment', 'watch']

/** Order matters: the first matching signature wins. */
const signatures: readonly Signature[] = [
  {
    name: 'list-append',
    fs: ['txn'],
    fits: (history) => hasOnlyMicroOperations(history, ['r', 'append']),
  },
  {
    name: 'multi-register',
    fs: ['txn'],
    fits: (history) => hasOnlyMicroOperations(history, ['r', 'w', 'read', 'write']),
  },
  {
    name: 'rw-register',
    fs: ['txn', 'init'],
    fits: (history) => hasOnlyMicroOperations(history, ['r', 'w', 'rp', 'insert', 'delete'], 'init'),
  },
  { name: 'cas-register', fs: ['read', 'write', 'cas', 'delete'], fits: isRegister },
  {
    name: 'file-contents',
    fs: ['read', 'write', 'append'],
    fits: (history) => everyArgumentMatches(history, ['write', 'append'], (value) => 'record' in fieldsOf(value)),
  },
  {
    name: 'dirty-read',
    fs: ['read', 'write'],
    fits: (history) => readsListWrittenValues(history, 'write') && repeatsValues(history),
  },
  {
    name: 'causal-reverse',
    fs: ['read', 'write'],
    fits: (history) => readsListWrittenValues(history, 'write'),
  },
  {
    name: 'long-fork',
    fs: ['read', 'write'],
    fits: (history) => hasOnlyMicroOperations(history, ['r', 'w']),
  },
  {
    name: 'kv',
    fs: ['get', 'put', 'append', 'delete'],
    fits: (history) => everyResultMatches(history, ['get'], isText),
  },
  {
    name: 'bank',
    fs: ['read', 'transfer', 'open'],
    fits: (history) => everyResultMatches(history, ['read'], isMap),
  },
  { name: 'set', fs: ['add', 'read'], fits: (history) => readsListWrittenValues(history, 'add') },
  {
    name: 'set',
    fs: ['add', 'remove', 'delete', 'contains', 'read'],
    fits: (history) => readsListWrittenValues(history, 'add'),
    consistency: ['linearizable'],
  },
  {
    name: 'counter',
    fs: ['add', 'read'],
    fits: (history) => everyResultMatches(history, ['read'], isNumber),
  },
  {
    name: 'counter',
    fs: ['add', 'increment', 'decrement', 'add-and-get', 'read'],
    fits: (history) => everyResultMatches(history, ['read'], isNumber),
    consistency: ['linearizable'],
  },
  {
    name: 'predicate',
    fs: ['insert', 'scan'],
    fits: (history) => history.keys.length > 0 && everyResultMatches(history, ['insert'], Array.isArray),
  },
  {
    name: 'priority-queue',
    fs: ['insert', 'extract-min', 'delete-min', 'remove-min', 'peek'],
    fits: (history) => everyArgumentMatches(history, ['insert'], isNumber),
  },
  {
    name: 'queue',
    fs: ['enqueue', 'dequeue', 'enq', 'deq', 'peek'],
    fits: (history) => returnsWrittenValues(history, ['dequeue', 'deq', 'peek'], ['enqueue', 'enq']),
  },
  {
    name: 'total-queue',
    fs: ['enqueue', 'dequeue', 'drain'],
    fits: (history) => returnsWrittenValues(history, ['dequeue'], ['enqueue']),
  },
  {
    name: 'stack',
    fs: ['push', 'pop', 'peek'],
    fits: (history) => returnsWrittenValues(history, ['pop', 'peek'], ['push']),
  },
  {
    name: 'lock-safety',
    fs: ['acquire', 'release'],
    fits: (history) => findLockTokens(history) === 'unordered',
  },
  {
    name: 'lock',
    fs: ['acquire', 'release'],
    fits: (history) => findLockTokens(history) === 'ordered',
  },
  { name: 'mutex', fs: ['acquire', 'release'] },
  { name: 'unique-ids', fs: ['generate'] },
  { name: 'broadcast', fs: ['broadcast', 'read'] },
  {
    name: 'log',
    fs: ['assign', 'subscribe', 'send', 'poll', 'txn', 'commit', 'crash', 'debug-topic-partitions'],
    fits: (history) => everyArgumentMatches(history, ['send', 'poll', 'txn'], isLogCalls),
  },
  {
    name: 'watch',
    fs: ['watch', 'write', 'read', 'compact', 'load'],
    fits: ({ fs }) => fs.includes('watch'),
  },
  {
    name: 'etcd-report',
    fs: ETCD_FS,
    fits: (history) =>
      everyArgumentMatches(history, ETCD_FS, (value) => 'Type' in fieldsOf(value) || 'Request' in fieldsOf(value)),
  },
]

/**
 * Infers a model or checker: the first signature that covers all operation names and accepts their values. For example,
 * `add` and `read` mean a set if reads return lists, and a counter if they return numbers.
 * @returns undefined if the history has no client operations
 * @throws UsageError if nothing fits
 */
export const inferModel = (path: string, history: History): ModelChoice | undefined => {
  const fs = clientFs(history)
  if (fs.length === 0) return undefined
  // Reads, peeks and deletes occur in many models, so a history needs some other operation to identify its model.
  const isDistinctive = fs.some((f) => !['read', 'peek', 'delete'].includes(f))
  const candidates = signatures.filter(({ fs: own }) => isDistinctive && fs.every((f) => own.includes(f)))
  // Transactions are recognized by their values, whatever their operation names.
  const found =
    candidates.find(({ fits }) => fits === undefined || fits(history)) ??
    signatures.find(({ fs: own, fits }) => own[0] === 'txn' && fits?.(history))
  if (found !== undefined) {
    const { name, consistency } = found
    return { model: name, ...(consistency === undefined ? {} : { consistency }) }
  }
  const names = [...new Set((candidates.length > 0 ? candidates : listSimilarModels(fs)).map(({ name }) => name))]
  const some = names.slice(0, 3).join(', ')
  const why =
    candidates.length > 0
      ? `fit ${some}, but the values do not`
      : `fit no model${some === '' ? '' : ` (closest: ${some})`}`
  throw new UsageError(
    `${path}: cannot infer the model: the operations (${fs.join(', ')}) ${why}. Choose one with --model (see "schism list")`,
  )
}

/** Models that share some of the operations, best match first. */
const listSimilarModels = (fs: readonly string[]): readonly Signature[] => {
  const shared = ({ fs: own }: Signature): number => own.filter((f) => fs.includes(f)).length
  return signatures.filter((one) => shared(one) > 0).toSorted((a, b) => shared(b) - shared(a))
}

/**
 * Maps an inferred model to a weaker model with the same operations. A history that violates only the inferred model
 * may be correct. For example, most queues guarantee no order, many locks are reentrant, and replicated counters may
 * lag.
 */
export const weakerModels: Readonly<Record<string, ModelChoice>> = {
  queue: { model: 'total-queue' },
  mutex: { model: 'reentrant-lock' },
  lock: { model: 'lock-safety' },
  counter: { model: 'counter', options: { reads: 'final' } },
}

/** A note that names the inferred model and how to choose another. */
export const describeInference = (model: string): string =>
  `model inferred from the operations: ${model}; ` +
  (model === 'multi-register'
    ? '--model rw-register checks isolation levels instead, like Elle'
    : 'use --model to choose another (see "schism list")')

/** Names of the operations that clients invoked. */
const clientFs = (history: History): readonly string[] => {
  const { f, process } = history.columns
  const seen = new Set<number>()
  for (let position = 0; position < history.length; position++)
    if (process[position] !== NEMESIS) seen.add(f[position]!)
  return [...seen].map((f) => history.fs[f]!)
}
