/**
 * Transactions over shards, with three kinds of concurrency control.
 * Source: Gray and Lamport, "Consensus on Transaction Commit", 2006. Read `two-phase-commit.ts` first.
 */

import type { Claim, Cluster } from '../../../harness/index.ts'
import { askStatuses, findLeaders } from '../shared/client.ts'
import { defineReferenceSystem, snapshotOption, toElectionOptions } from '../shared/system.ts'
import { transactionClients } from '../shared/transactions/clients.ts'
import { bugs } from './bugs.ts'
import { StoreNode } from './node.ts'
import { type Control, chooseControl, controls, replications } from './options.ts'

const guarantees: Readonly<Record<Control, Omit<Claim, 'progressMs'>>> = {
  'two-phase-locking': {
    model: 'strict-serializable',
    says:
      'transactions are "serializable" in commit order, because they keep all locks until the commit, also on predicates ' +
      '(Bernstein, Hadzilacos, Goodman 1987, section 3.5)',
  },
  optimistic: {
    model: 'strict-serializable',
    says: 'validation ensures that the transactions are equivalent to a serial execution in commit order (Kung & Robinson 1981, section 3)',
  },
  multiversion: {
    model: 'strong-snapshot-isolation',
    says:
      '"snapshot isolation semantics": a transaction reads the state at its start, and the first committer wins ' +
      '(Peng & Dabek 2010, section 2.2)',
  },
}

const ready = async (cluster: Cluster): Promise<void> => {
  const served = (await askStatuses(cluster)).flatMap(({ serves }) => serves as string[])
  const all = cluster.nodes.map(({ name }) => name)
  if (served.sort().join() !== all.sort().join()) throw new Error(`${served.length} of ${all.length} shards are served`)
}

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'sharded transactional store with locking, optimistic or multiversion concurrency control',
  sizes: { default: 3, allowed: [2, 3, 5] },
  // No disk may be lost, because without replication each shard is on a single disk.
  spareDisks: 0,
  options: {
    control: {
      type: 'choice',
      summary: 'concurrency control; a seeded bug that needs another kind overrides this',
      choices: controls,
      default: 'two-phase-locking',
      drawn: controls,
    },
    replication: {
      type: 'choice',
      summary: 'each shard on one node, or in a Raft group of all nodes',
      choices: replications,
      default: 'none',
      drawn: replications,
    },
    'snapshot-after': snapshotOption(10, 100),
    'election-ms': {
      type: 'integer',
      summary: 'with Raft: shortest election timeout; the longest is twice as long',
      unit: 'ms',
      min: 10,
      max: 10_000,
      default: 150,
    },
  },
  program: (world, options) => new StoreNode(world, toElectionOptions(options)),
  ready,
  primaries: findLeaders,
  clients: transactionClients(({ options }) => (options.bug === 'TX12' ? 'run-again' : 'ask-again')),
  claims: ({ bug, control, replication, 'election-ms': electionMs }) => {
    // Allow time for a client's timeout, for resolving in-doubt transactions and, with Raft, for an election.
    const progressMs = 4000 + (replication === 'raft' ? 10 * electionMs : 0)
    const claim = { ...guarantees[chooseControl({ bug, control })], progressMs }
    const single = { ...claim, model: 'linearizable' } as const
    return {
      'list-append': claim,
      'rw-register': claim,
      bank: claim,
      predicate: claim,
      register: single,
      set: single,
    }
  },
})
