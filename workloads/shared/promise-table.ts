/**
 * Maps the consistency model that a system promises to the level at which each workload checks it. For example, the
 * register workloads check a system that promises `read-committed` at the level `eventual`.
 *
 * Each row belongs to a workload. It lists the levels that the workload can distinguish, from strong to weak, each with
 * the promises checked at that level. A promise belongs to the first level that lists it; an unlisted promise is a
 * usage error. `promise-table.test.ts` verifies that each level rejects a store that passes the next weaker level, and
 * that a stronger promise is never checked less strictly than a weaker one.
 */
import {
  atLeast,
  type IsolationLevel,
  implies,
  listModelsForbidding,
  rareIsolationLevels,
} from '../../checkers/shared/promises.ts'
import type { PromiseLevels } from '../../harness/index.ts'

const linearizable = atLeast('linearizable')
/**
 * For single operations, strong snapshot isolation equals linearizability, and its session variant equals sequential
 * consistency.
 */
const linearizableOperations = atLeast('strong-snapshot-isolation')
const sequentialOperations = atLeast('strong-session-snapshot-isolation')
/** For single operations, these promises only guarantee that no acknowledged write is lost. */
const nothingLost = [
  'eventual',
  'read-atomic',
  'monotonic-atomic-view',
  'read-committed',
  'read-uncommitted',
  'at-least-once',
  'best-effort',
] as const
const readCommitted = atLeast('read-committed')

const causal = ['causal', 'causal-convergence'] as const
const sessions = {
  pram: ['pram'],
  'writes-follow-reads': ['writes-follow-reads'],
  'monotonic-writes': ['monotonic-writes'],
  'monotonic-reads': ['monotonic-reads'],
  'read-your-writes': ['read-your-writes'],
} as const

const registers = {
  linearizable: linearizableOperations,
  'ordered-sequential': ['ordered-sequential'],
  sequential: sequentialOperations,
  causal,
  'causal-memory': ['causal-memory'],
  ...sessions,
  'linearizable-writes': ['linearizable-writes'],
  'consistent-prefix': ['consistent-prefix'],
  'read-after-write': ['read-after-write'],
  'bounded-staleness': ['bounded-staleness'],
  eventual: nothingLost,
} as const

/** A level with the rare ones that imply it. The checker gets their own names from `chooseIsolationLevel`. */
const withRareLevels = (level: IsolationLevel): readonly IsolationLevel[] => [
  level,
  ...rareIsolationLevels.filter((rare) => implies(rare, level)),
]

/** Without predicate reads, repeatable read is equivalent to serializability. */
const transactions = {
  'strict-serializable': linearizable,
  'strong-session-serializable': atLeast('sequential'),
  serializable: ['serializable', 'repeatable-read'],
  'strong-snapshot-isolation': ['strong-snapshot-isolation'],
  'strong-session-snapshot-isolation': ['strong-session-snapshot-isolation'],
  'snapshot-isolation': ['snapshot-isolation'],
  'parallel-snapshot-isolation': ['parallel-snapshot-isolation'],
  causal,
  'read-atomic': withRareLevels('read-atomic'),
  'monotonic-atomic-view': withRareLevels('monotonic-atomic-view'),
  'read-committed': withRareLevels('read-committed'),
  'read-uncommitted': withRareLevels('read-uncommitted'),
} as const

const deliveries = {
  'exactly-once': atLeast('exactly-once'),
  'at-least-once': ['at-least-once', 'eventual', 'best-effort'],
} as const

/**
 * The row for workloads that check an invariant, such as unique IDs. Lagging replicas must keep the invariant too, so
 * all promises share one level.
 */
const invariant = {
  eventual: [...atLeast('causal'), ...atLeast('exactly-once'), 'consistent-prefix', 'eventual', 'best-effort'],
} as const

/** The row for workloads that check only the final state. They cannot verify a promise about earlier reads. */
const finalState = { eventual: ['eventual', 'best-effort'] } as const

export const promiseLevelsByWorkload = {
  registers,
  set: {
    linearizable: linearizableOperations,
    'ordered-sequential': ['ordered-sequential'],
    sequential: sequentialOperations,
    // The adds of a set commute, so the variants of causal consistency are the same.
    causal: [...causal, 'causal-memory'],
    ...sessions,
    'linearizable-writes': ['linearizable-writes'],
    'consistent-prefix': ['consistent-prefix'],
    'read-after-write': ['read-after-write'],
    serializable: listModelsForbidding('long-fork'),
    eventual: [...nothingLost, 'parallel-snapshot-isolation', 'exactly-once'],
  },
  objects: { linearizable, 'read-after-write': ['read-after-write'] },
  counter: { linearizable, ...finalState },
  finalState,
  linearizable: { linearizable },

  transactions,
  bank: {
    'strong-snapshot-isolation': listModelsForbidding('G-single-item-realtime'),
    'snapshot-isolation': listModelsForbidding('G-single-item'),
    'read-uncommitted': atLeast('read-uncommitted'),
  },
  predicate: {
    serializable: listModelsForbidding('G2'),
    'snapshot-isolation': listModelsForbidding('G-single'),
    'read-committed': readCommitted,
  },
  'write-skew': { serializable: listModelsForbidding('G2-item'), 'read-committed': readCommitted },
  'long-fork': {
    'snapshot-isolation': listModelsForbidding('long-fork'),
    'read-committed': readCommitted,
  },
  'dirty-read': {
    'read-atomic': listModelsForbidding('fractured-read'),
    'read-committed': readCommitted,
  },
  'causal-reverse': {
    'strong-snapshot-isolation': listModelsForbidding('G-single-item-realtime'),
    'read-committed': readCommitted,
  },
  monotonic: {
    'strong-session-snapshot-isolation': atLeast('strong-session-snapshot-isolation'),
    'read-committed': readCommitted,
  },

  queue: { linearizable, ...deliveries },
  deliveries,
  files: { linearizable, ...deliveries, 'exactly-once': ['exactly-once'] },
  watch: {
    linearizable,
    eventual: [...atLeast('exactly-once'), 'eventual'],
    'best-effort': ['best-effort'],
  },
  /**
   * The row for workloads that always report a duplicated message or step as a violation. It therefore omits
   * `at-least-once`.
   */
  once: { 'exactly-once': [...atLeast('exactly-once'), 'eventual', 'best-effort'] },
  /** A job may run again after its claim has expired, so no stronger promise can be checked. */
  jobQueue: { 'at-least-once': ['at-least-once', 'best-effort'] },
  /**
   * Mutual exclusion needs linearizable writes. `best-effort` is accepted too, so that a run can show two holders of a
   * best-effort lock.
   */
  lock: { 'linearizable-writes': [...atLeast('linearizable-writes'), 'best-effort'] },
  invariant,
} as const satisfies Readonly<Record<string, PromiseLevels>>
