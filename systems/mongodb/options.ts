/** The options of MongoDB's clients, and what MongoDB's manual promises for each combination. */
import type { Claim, Options, OptionValues, System } from '../../harness/index.ts'

export const clientOptions = {
  'write-concern': {
    type: 'choice',
    summary: 'servers that must have a write or a commit before it is acknowledged; 1 was the default before 5.0',
    choices: ['majority', '1'],
    default: 'majority',
  },
  'read-concern': {
    type: 'choice',
    summary:
      'strongest: snapshot for transactions, linearizable for registers on the primary, else majority; MongoDB defaults to local',
    choices: ['strongest', 'majority', 'local'],
    default: 'strongest',
  },
  'read-preference': {
    type: 'choice',
    summary: "server for reads outside transactions; nearest: the client's own node",
    choices: ['primary', 'secondary', 'nearest'],
    default: 'primary',
  },
  'causal-sessions': {
    type: 'flag',
    summary: 'whether the clients of the workload sessions use causally consistent sessions',
    default: true,
  },
} as const satisfies Options

export type ClientOptions = OptionValues<typeof clientOptions>

/** Whether registers are read with the read concern `linearizable`, which only the primary supports. */
export const readsLinearizably = (options: ClientOptions): boolean =>
  options['read-concern'] === 'strongest' && options['read-preference'] === 'primary'

const rolledBack = {
  model: 'best-effort',
  says: 'with w: 1, a write is rolled back if the primary steps down before it has replicated the write (MongoDB manual, Write Concern)',
} as const satisfies Claim

const durable = 'a write with w: "majority" is not rolled back (MongoDB manual, Write Concern)'

const linearizable: Claim = {
  model: 'linearizable',
  says:
    'clients "perform reads and writes on a single document as if a single thread performed these operations in real time" ' +
    '(MongoDB manual, Read Concern "linearizable")',
}

const causal: Claim = {
  model: 'causal',
  says:
    'majority reads and majority writes "can guarantee all four causal consistency guarantees" ' +
    '(MongoDB manual, Causal Consistency and Read and Write Concerns)',
}

const transactionClaims: Readonly<Record<ClientOptions['read-concern'], Claim>> = {
  strongest: {
    model: 'snapshot-isolation',
    says:
      'the operations of a transaction "are guaranteed to have read from a snapshot of majority-committed data" ' +
      '(MongoDB manual, Read Concern "snapshot")',
  },
  majority: {
    model: 'read-committed',
    says: 'a transaction reads majority-committed data, but not from one snapshot across shards (MongoDB manual, Transactions)',
  },
  local: {
    model: 'read-uncommitted',
    says: `a transaction may read data that is rolled back later (MongoDB manual, Read Concern "local"); ${durable}`,
  },
}

export const claims = (options: ClientOptions): ReturnType<System['claims']> => {
  const isDurable = options['write-concern'] === 'majority'
  const stale: Claim = isDurable
    ? { model: 'linearizable-writes', says: `reads may be stale, but ${durable}` }
    : { ...rolledBack, withoutLoss: 'linearizable-writes' }
  const register = isDurable && readsLinearizably(options) ? linearizable : stale
  const isCausal = isDurable && options['read-concern'] !== 'local' && options['causal-sessions']
  const transactions: Claim = isDurable
    ? transactionClaims[options['read-concern']]
    : { ...rolledBack, withoutLoss: 'read-committed' }
  return {
    register,
    'read-write': register,
    session: isCausal ? causal : stale,
    // A query for many documents reads no single point in time, so it may miss an add and show a later one.
    set: isDurable ? { model: 'eventual', says: durable } : rolledBack,
    'list-append': transactions,
    'rw-register': transactions,
    bank: transactions,
    predicate: transactions,
  }
}

export const commandsClaim: Claim = {
  model: 'linearizable',
  says: 'each command has the effect that the MongoDB manual describes',
}
