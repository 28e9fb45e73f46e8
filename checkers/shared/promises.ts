/**
 * The partial order of all guarantees that a system can promise: consistency models of single objects, isolation levels
 * of transactions (`isolation-lattice.ts`), and message delivery guarantees.
 */
import { findViolatedLevels, listImpliedLevels } from './isolation-lattice.ts'

/**
 * The isolation levels that vendors promise, from strong to weak. `schism check --promise` accepts additional levels.
 */
const isolationLevels = [
  'strict-serializable',
  'strong-session-serializable',
  'serializable',
  'strong-snapshot-isolation',
  'strong-session-snapshot-isolation',
  'snapshot-isolation',
  'parallel-snapshot-isolation',
  'repeatable-read',
  'causal',
  'read-atomic',
  'monotonic-atomic-view',
  'read-committed',
  'read-uncommitted',
] as const
export type IsolationLevel = (typeof isolationLevels)[number]

/** Every consistency model, isolation level and delivery guarantee that a system can promise. */
export const consistencyModels = [
  'linearizable',
  // Sequential consistency with linearizable writes, as in ZooKeeper (Lev-Ari, Bortnikov, Keidar and Shraer 2017).
  'ordered-sequential',
  'sequential',
  ...isolationLevels,
  // Writes are linearizable, but reads may return any earlier state.
  'linearizable-writes',
  'consistent-prefix',
  // A read reflects every write that was acknowledged before it began. Object stores promise this.
  'read-after-write',
  'eventual',
  'exactly-once',
  'at-least-once',
  // The vendor promises nothing.
  'best-effort',
] as const
export type ConsistencyModel = (typeof consistencyModels)[number]

/**
 * Maps each model to the next weaker models, in addition to the edges of the isolation lattice. An operation on one
 * object counts as a transaction, so linearizable is equivalent to strict-serializable, and sequential to
 * strong-session-serializable.
 */
const weaker: { readonly [Model in ConsistencyModel]?: readonly ConsistencyModel[] } = {
  linearizable: ['strict-serializable', 'ordered-sequential', 'read-after-write'],
  'strict-serializable': ['linearizable'],
  'ordered-sequential': ['sequential', 'linearizable-writes'],
  sequential: ['strong-session-serializable', 'consistent-prefix', 'exactly-once'],
  'strong-session-serializable': ['sequential'],
  'linearizable-writes': ['eventual', 'exactly-once'],
  'consistent-prefix': ['eventual'],
  'read-after-write': ['eventual'],
  'read-uncommitted': ['eventual'],
  eventual: ['at-least-once'],
  'exactly-once': ['at-least-once'],
  'at-least-once': ['best-effort'],
}

const listImplied = (promise: ConsistencyModel): ReadonlySet<ConsistencyModel> => {
  const found = new Set([promise])
  for (const one of found) {
    const inLattice = isolationLevels.some((level) => level === one) ? listImpliedLevels(one) : undefined
    for (const level of isolationLevels) if (inLattice?.has(level)) found.add(level)
    for (const next of weaker[one] ?? []) found.add(next)
  }
  return found
}

const implied = new Map<string, ReadonlySet<ConsistencyModel>>(
  consistencyModels.map((promise) => [promise, listImplied(promise)]),
)

/**
 * Whether every system that satisfies the consistency model `promise` also satisfies `other`. False if `promise` is
 * unknown.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { implies } from 'schism'
 *
 * assert.equal(implies('linearizable', 'sequential'), true)
 * assert.equal(implies('eventual', 'sequential'), false)
 * ```
 */
export const implies = (promise: string, other: ConsistencyModel): boolean => implied.get(promise)?.has(other) ?? false

/**
 * Returns a consistency model and all stronger models. Use it for the `promises` of a workload.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { atLeast } from 'schism'
 *
 * assert.ok(atLeast('sequential').includes('linearizable'))
 * assert.ok(!atLeast('sequential').includes('eventual'))
 * ```
 */
export const atLeast = (promise: ConsistencyModel): readonly ConsistencyModel[] =>
  consistencyModels.filter((one) => implies(one, promise))

/** Returns the strongest isolation level that a consistency model implies, or undefined if it implies none. */
export const findIsolationLevel = (promise: string): IsolationLevel | undefined =>
  isolationLevels.find((level) => implies(promise, level))

/** Returns the consistency models that forbid a transactional anomaly, such as `G2-item`. */
export const listModelsForbidding = (anomaly: string): readonly ConsistencyModel[] => {
  const broken = findViolatedLevels([anomaly])
  const levels = isolationLevels.filter((level) => broken.has(level))
  return consistencyModels.filter((promise) => levels.some((level) => implies(promise, level)))
}
