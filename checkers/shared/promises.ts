/**
 * Everything that a system can promise, in one partial order: consistency models of single objects, isolation levels
 * of transactions (`isolation-lattice.ts`), and how often a message takes effect.
 */
import { violatedLevels, weakerThan } from './isolation-lattice.ts'

/** The isolation levels that vendors promise, from strong to weak. `schism check --consistency` knows finer ones. */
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

/** All promises. */
export const consistencyModels = [
  'linearizable',
  // Sequential, and writes are linearizable: ZooKeeper's promise (Lev-Ari, Bortnikov, Keidar and Shraer 2017).
  'ordered-sequential',
  'sequential',
  ...isolationLevels,
  // Reads may return any earlier state.
  'linearizable-writes',
  'consistent-prefix',
  'eventual',
  'exactly-once',
  'at-least-once',
  // The vendor promises nothing.
  'best-effort',
] as const
export type ConsistencyModel = (typeof consistencyModels)[number]

/**
 * The next weaker promises, in addition to the edges of the isolation lattice. An operation on one object is a transaction,
 * so two pairs imply each other: linearizable and strict-serializable, and sequential and strong-session-serializable.
 */
const weaker: { readonly [Model in ConsistencyModel]?: readonly ConsistencyModel[] } = {
  linearizable: ['strict-serializable', 'ordered-sequential'],
  'strict-serializable': ['linearizable'],
  'ordered-sequential': ['sequential', 'linearizable-writes'],
  sequential: ['strong-session-serializable', 'consistent-prefix', 'exactly-once'],
  'strong-session-serializable': ['sequential'],
  'linearizable-writes': ['eventual', 'exactly-once'],
  'consistent-prefix': ['eventual'],
  'read-uncommitted': ['eventual'],
  eventual: ['at-least-once'],
  'exactly-once': ['at-least-once'],
  'at-least-once': ['best-effort'],
}

const listImplied = (promise: ConsistencyModel): ReadonlySet<ConsistencyModel> => {
  const found = new Set([promise])
  for (const one of found) {
    const inLattice = isolationLevels.some((level) => level === one) ? weakerThan(one) : undefined
    for (const level of isolationLevels) if (inLattice?.has(level)) found.add(level)
    for (const next of weaker[one] ?? []) found.add(next)
  }
  return found
}

const implied = new Map<string, ReadonlySet<ConsistencyModel>>(
  consistencyModels.map((promise) => [promise, listImplied(promise)]),
)

/**
 * Whether every system that keeps `promise` also keeps `other`. False for a name that is no promise.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { implies } from 'schism'
 *
 * assert.equal(implies('linearizable', 'sequential'), true)
 * assert.equal(implies('eventual', 'sequential'), false)
 * ```
 */
export const implies = (promise: string, other: ConsistencyModel): boolean =>
  implied.get(promise)?.has(other) ?? false

/**
 * A promise and all stronger ones, for the `promises` of a workload.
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

/** The strongest isolation level that a promise includes; undefined if it says nothing about transactions. */
export const findIsolationLevel = (promise: string): IsolationLevel | undefined =>
  isolationLevels.find((level) => implies(promise, level))

/** The promises that forbid a transactional anomaly, such as `G2-item`. */
export const forbidding = (anomaly: string): readonly ConsistencyModel[] => {
  const broken = violatedLevels([anomaly])
  const levels = isolationLevels.filter((level) => broken.has(level))
  return consistencyModels.filter((promise) => levels.some((level) => implies(promise, level)))
}
