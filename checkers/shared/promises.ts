/**
 * The partial order of all guarantees that a system can promise: consistency models of single objects, isolation levels
 * of transactions (`isolation-lattice.ts`), and message delivery guarantees. Every command takes its names from here.
 */
import { parseOption } from '../core/options.ts'
import { findViolatedLevels, listImpliedLevels } from './isolation-lattice.ts'

/** The isolation levels that vendors promise, from strong to weak. */
const usualIsolationLevels = [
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

/** The other isolation levels of the literature, from strong to weak. */
export const rareIsolationLevels = [
  'update-serializable',
  'forward-consistent-view',
  'consistent-view',
  'update-atomic',
  'prefix',
  'causal-cerone',
  'strong-session-read-atomic',
  'strong-session-monotonic-atomic-view',
  'strong-read-committed',
  'strong-session-read-committed',
  'cursor-stability',
  'monotonic-snapshot-read',
  'monotonic-view',
  'strong-read-uncommitted',
  'strong-session-read-uncommitted',
] as const

const isolationLevels = [...usualIsolationLevels, ...rareIsolationLevels] as const
export type IsolationLevel = (typeof isolationLevels)[number]

/**
 * The models that constrain only what each session sees, from strong to weak. They do not make replicas agree on the
 * order of concurrent writes.
 */
export const sessionGuarantees = [
  'causal-memory',
  'pram',
  'writes-follow-reads',
  'monotonic-writes',
  'monotonic-reads',
  'read-your-writes',
] as const
export type SessionGuarantee = (typeof sessionGuarantees)[number]

export const isSessionGuarantee = (promise: string): promise is SessionGuarantee =>
  sessionGuarantees.some((one) => one === promise)

/** The models of single objects that need only the order of each session, and no real time. */
export const modelsWithoutRealTime: readonly string[] = [
  'sequential',
  'causal-convergence',
  'causal',
  'consistent-prefix',
  ...sessionGuarantees,
]

/** Every consistency model, isolation level and delivery guarantee that a system can promise. */
export const consistencyModels = [
  'linearizable',
  // Sequential consistency with linearizable writes, as in ZooKeeper (Lev-Ari, Bortnikov, Keidar and Shraer 2017).
  'ordered-sequential',
  'sequential',
  ...usualIsolationLevels,
  'causal-convergence',
  ...sessionGuarantees,
  // Writes are linearizable, but reads may return any earlier state.
  'linearizable-writes',
  'consistent-prefix',
  // A read reflects every write that was acknowledged before it began. Object stores promise this.
  'read-after-write',
  // It needs a bound, as in `bounded-staleness:500ms`.
  'bounded-staleness',
  'eventual',
  'exactly-once',
  'at-least-once',
  // The vendor promises nothing.
  'best-effort',
  ...rareIsolationLevels,
] as const
export type ConsistencyModel = (typeof consistencyModels)[number] | `bounded-staleness:${string}`

/** The name of a promise without its bound. */
export const dropBound = (promise: string): string => promise.replace(/^(bounded-staleness):.*/s, '$1')

/** How stale a read may be. An absent limit is not enforced. */
export interface StalenessBound {
  readonly versions?: number
  readonly milliseconds?: number
}

const timeBound = { type: 'duration', summary: '', unit: 'ms', min: 0, max: 86_400_000 } as const

/**
 * Parses the bound of `bounded-staleness:500ms`, `bounded-staleness:3-versions` or `bounded-staleness:5s:3-versions`.
 * Undefined if it is missing or malformed.
 */
export const parseStalenessBound = (promise: string): StalenessBound | undefined => {
  const [, time, versions] =
    /^bounded-staleness(?=:)(?::([\d.]+[a-z]+))?(?::([1-9]\d{0,8})-versions?)?$/.exec(promise) ?? []
  const count = versions === undefined ? undefined : { versions: Number(versions) }
  if (time === undefined) return count
  const parsed = parseOption(timeBound, time)
  return 'value' in parsed ? { milliseconds: parsed.value, ...count } : undefined
}

/**
 * Maps each model to the next weaker models, in addition to the edges of the isolation lattice. An operation on one
 * object counts as a transaction, so linearizable is equivalent to strict-serializable, and sequential to
 * strong-session-serializable.
 */
const weaker: { readonly [Model in ConsistencyModel]?: readonly ConsistencyModel[] } = {
  linearizable: ['strict-serializable', 'ordered-sequential', 'read-after-write', 'bounded-staleness'],
  'strict-serializable': ['linearizable'],
  'ordered-sequential': ['sequential', 'linearizable-writes'],
  sequential: ['strong-session-serializable', 'causal-memory', 'consistent-prefix', 'exactly-once'],
  'strong-session-serializable': ['sequential'],
  causal: ['causal-convergence', 'writes-follow-reads', 'monotonic-writes', 'read-your-writes'],
  'causal-convergence': ['causal'],
  'causal-memory': ['pram', 'writes-follow-reads'],
  pram: ['monotonic-writes', 'read-your-writes'],
  'writes-follow-reads': ['monotonic-reads'],
  'monotonic-writes': ['monotonic-reads'],
  'monotonic-reads': ['best-effort'],
  'read-your-writes': ['best-effort'],
  'linearizable-writes': ['eventual', 'exactly-once'],
  'bounded-staleness': ['eventual'],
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
export const implies = (promise: string, other: ConsistencyModel): boolean => {
  const [own, wanted] = [promise, other].map(parseStalenessBound)
  if (dropBound(promise) !== 'bounded-staleness' || wanted === undefined)
    return implied.get(dropBound(promise))?.has(dropBound(other) as ConsistencyModel) ?? false
  const limits = ['versions', 'milliseconds'] as const
  return limits.every((limit) => (own?.[limit] ?? Infinity) <= (wanted[limit] ?? Infinity))
}

/** The promise, and then its other names. */
export const listEquivalentPromises = (promise: ConsistencyModel): readonly ConsistencyModel[] => [
  promise,
  ...consistencyModels.filter((one) => one !== dropBound(promise) && implies(one, promise) && implies(promise, one)),
]

/** One needs a bound. The other promises nothing, so a workload checks its own rules for it, which may be stricter. */
const NEVER_SUGGESTED = ['bounded-staleness', 'best-effort']

/**
 * Returns the strongest other promise that `promise` implies and that `isPossible` accepts. A hint that names it cannot
 * lead to a false alarm.
 */
export const findNearestPromise = (
  promise: string,
  isPossible: (other: ConsistencyModel) => boolean,
): ConsistencyModel | undefined => {
  const others = consistencyModels.filter(
    (one) => one !== promise && !NEVER_SUGGESTED.includes(one) && implies(promise, one) && isPossible(one),
  )
  return others.find((one) => others.every((other) => implies(one, other) || !implies(other, one)))
}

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
  isolationLevels.find((level) => level === promise) ?? isolationLevels.find((level) => implies(promise, level))

/** Returns the consistency models that forbid a transactional anomaly, such as `G2-item`. */
export const listModelsForbidding = (anomaly: string): readonly ConsistencyModel[] => {
  const broken = findViolatedLevels([anomaly])
  const levels = isolationLevels.filter((level) => broken.has(level))
  return consistencyModels.filter((promise) => levels.some((level) => implies(promise, level)))
}
