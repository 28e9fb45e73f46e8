/**
 * Multi-Paxos: a replicated log.
 * Source: Lamport, "Paxos Made Simple", 2001. Read `acceptor.ts` first.
 */

import type { Cluster } from '../../../harness/index.ts'
import { askStatuses, findLeaders, openLeader, openRegister, openSet } from '../shared/client.ts'
import { defineReferenceSystem, electionOption, snapshotOption, toElectionOptions } from '../shared/system.ts'
import { batchOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { PaxosNode } from './node.ts'

const ready = async (cluster: Cluster): Promise<void> => {
  const answers = await askStatuses(cluster)
  const leaders = answers.filter(({ leads }) => leads === true)
  const ballots = new Set(answers.map(({ term }) => term))
  if (leaders.length === 0 || ballots.size !== 1) throw new Error(`${leaders.length} leaders, ${ballots.size} ballots`)
}

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'Multi-Paxos key-value store',
  // No disk may be lost, because an acceptor would forget its promises (Lamport 2001, section 2.5).
  spareDisks: 0,
  sizes: { default: 5, allowed: [1, 3, 5, 7] },
  options: {
    'snapshot-after': snapshotOption(10, 100),
    'election-ms': electionOption,
    batch: batchOption(64, 16),
  },
  program: (world, options) => new PaxosNode(world, toElectionOptions(options)),
  ready,
  primaries: findLeaders,
  clients: { register: openRegister, set: openSet, leader: openLeader },
  claims: ({ 'election-ms': electionMs }) => {
    // Allow for several elections, because competing candidates can delay each other.
    const progressMs = 2000 + 10 * electionMs
    const store = {
      model: 'linearizable',
      says:
        '"To guarantee that all servers execute the same sequence of state machine commands, ' +
        'we implement a sequence of separate instances of the Paxos consensus algorithm", and reads are commands, ' +
        'too (Lamport 2001, section 3)',
      progressMs,
    } as const
    const leader = {
      model: 'eventual',
      says: '"different proposers choose their numbers from disjoint sets", so a ballot has one leader (Lamport 2001, section 2.5)',
      progressMs,
    } as const
    return { register: store, set: store, leader }
  },
})
