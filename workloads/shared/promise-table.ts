/**
 * The promise chooses the checker: this table says for every workload which promises it can judge, and at which level.
 *
 * A row lists the levels that the workload tells apart, from strong to weak, each with the promises that are judged at
 * it. A promise belongs to the first level that lists it. A promise that no level lists is a usage error.
 * `promise-table.test.ts` proves that each level fails a store which the next one passes, and that no promise is
 * checked less than a weaker one.
 */
import { atLeast, forbidding } from '../../checkers/shared/promises.ts'
import type { PromiseLevels } from '../../harness/index.ts'

const linearizable = atLeast('linearizable')
/** Of single operations, strong snapshot isolation is linearizability, and its session variant is sequential. */
const linearizableOperations = atLeast('strong-snapshot-isolation')
const sequentialOperations = atLeast('strong-session-snapshot-isolation')
/** Of single operations, these say only that no acknowledged write is lost. */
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

/** Without reads by predicate, repeatable read is serializability. */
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

/** A rule that holds for replicas which may lag, and that stronger promises add nothing to. */
const invariant = {
  eventual: [
    ...atLeast('causal'),
    ...atLeast('exactly-once'),
    'consistent-prefix',
    'eventual',
    'best-effort',
  ],
} as const

/** Only the final state is judged, so a promise about the reads before it cannot be. */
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
    serializable: forbidding('long-fork'),
    eventual: [...nothingLost, 'parallel-snapshot-isolation', 'exactly-once'],
  },
  counter: { linearizable, ...finalState },
  finalState,
  linearizable: { linearizable },

  transactions,
  bank: {
    'strong-snapshot-isolation': forbidding('G-single-item-realtime'),
    'snapshot-isolation': forbidding('G-single-item'),
    'read-uncommitted': atLeast('read-uncommitted'),
  },
  predicate: {
    serializable: forbidding('G2'),
    'snapshot-isolation': forbidding('G-single'),
    'read-committed': readCommitted,
  },
  'write-skew': { serializable: forbidding('G2-item'), 'read-committed': readCommitted },
  'long-fork': { 'snapshot-isolation': forbidding('long-fork'), 'read-committed': readCommitted },
  'dirty-read': { 'read-atomic': forbidding('fractured-read'), 'read-committed': readCommitted },
  'causal-reverse': {
    'strong-snapshot-isolation': forbidding('G-single-item-realtime'),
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
  /** A message at two offsets, or a step that is done twice, is always a violation: so not `at-least-once`. */
  once: { 'exactly-once': [...atLeast('exactly-once'), 'eventual', 'best-effort'] },
  /** Weaker promises allow two holders. Where the vendor promises nothing, schism shows that there are two. */
  lock: { 'linearizable-writes': [...atLeast('linearizable-writes'), 'best-effort'] },
  invariant,
} as const satisfies Readonly<Record<string, PromiseLevels>>
