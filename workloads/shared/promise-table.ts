/**
 * For each workload, this table lists the promises that it can check and the level at which it checks each one.
 *
 * A row lists the levels that the workload can distinguish, from strong to weak, each with the promises checked at that
 * level. A promise belongs to the first level that lists it; an unlisted promise is a usage error. `promise-table.test.ts`
 * verifies that each level rejects a store that passes the next weaker level, and that a stronger promise is never checked
 * less strictly than a weaker one.
 */
import { atLeast, listModelsForbidding } from '../../checkers/shared/promises.ts'
import type { PromiseLevels } from '../../harness/index.ts'

const linearizable = atLeast('linearizable')
/** For single operations, strong snapshot isolation equals linearizability, and its session variant equals sequential consistency. */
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

const registers = {
  linearizable: linearizableOperations,
  'ordered-sequential': ['ordered-sequential'],
  sequential: sequentialOperations,
  causal: ['causal'],
  'linearizable-writes': ['linearizable-writes'],
  'consistent-prefix': ['consistent-prefix'],
  eventual: nothingLost,
} as const

/** Without predicate reads, repeatable read is equivalent to serializability. */
const transactions = {
  'strict-serializable': linearizable,
  'strong-session-serializable': atLeast('sequential'),
  serializable: ['serializable', 'repeatable-read'],
  'strong-snapshot-isolation': ['strong-snapshot-isolation'],
  'strong-session-snapshot-isolation': ['strong-session-snapshot-isolation'],
  'snapshot-isolation': ['snapshot-isolation'],
  'parallel-snapshot-isolation': ['parallel-snapshot-isolation'],
  causal: ['causal'],
  'read-atomic': ['read-atomic'],
  'monotonic-atomic-view': ['monotonic-atomic-view'],
  'read-committed': ['read-committed'],
  'read-uncommitted': ['read-uncommitted'],
} as const

const deliveries = {
  'exactly-once': atLeast('exactly-once'),
  'at-least-once': ['at-least-once', 'eventual', 'best-effort'],
} as const

/** For invariants that hold even on lagging replicas. Stronger promises add nothing to check. */
const invariant = {
  eventual: [
    ...atLeast('causal'),
    ...atLeast('exactly-once'),
    'consistent-prefix',
    'eventual',
    'best-effort',
  ],
} as const

/** These workloads only check the final state, so they cannot verify a promise about earlier reads. */
const finalState = { eventual: ['eventual', 'best-effort'] } as const

export const promiseTable = {
  registers,
  set: {
    linearizable: linearizableOperations,
    'ordered-sequential': ['ordered-sequential'],
    sequential: sequentialOperations,
    causal: ['causal'],
    'linearizable-writes': ['linearizable-writes'],
    'consistent-prefix': ['consistent-prefix'],
    serializable: listModelsForbidding('long-fork'),
    eventual: [...nothingLost, 'parallel-snapshot-isolation', 'exactly-once'],
  },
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
  /** Excludes `at-least-once`, because these checkers always report a duplicated message or step as a violation. */
  once: { 'exactly-once': [...atLeast('exactly-once'), 'eventual', 'best-effort'] },
  /** Weaker promises allow two holders. `best-effort` is accepted so that schism can demonstrate two holders in such systems. */
  lock: { 'linearizable-writes': [...atLeast('linearizable-writes'), 'best-effort'] },
  invariant,
} as const satisfies Readonly<Record<string, PromiseLevels>>
