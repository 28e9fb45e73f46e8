/**
 * Raft: a replicated key-value store.
 * Source: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014. Read `node.ts` first.
 */

import type { Body, MembershipProtocol, Messages } from '../../../harness/index.ts'
import { askOnce, findLeaders, openRegister, openSet, requireSingleLeader } from '../shared/client.ts'
import { defineReferenceSystem, electionOption, snapshotOption, toElectionOptions } from '../shared/system.ts'
import { batchOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { BATCH } from './leader.ts'
import { RaftServer } from './server.ts'

const ANSWER_MS = 900

/** A membership change can be sent to any server; a follower redirects it to the leader. */
const membership: MembershipProtocol = {
  view: async (via, _, signal, messages) => {
    const { voters, learners } = await ask(messages, via.name, { type: 'members' }, signal)
    const identities = voters as Readonly<Record<string, string>>
    const members = Object.keys(identities)
    return { members, pending: learners as readonly string[], identities }
  },
  add: async (via, { name }, signal, messages) => {
    await ask(messages, via.name, { type: 'change', add: name }, signal)
  },
  remove: async (via, { name }, signal, messages) => {
    await ask(messages, via.name, { type: 'change', remove: name }, signal)
  },
}

/** Sends a request to a server, and follows one redirect to the leader. Throws after an error reply or a timeout. */
const ask = async (messages: Messages, name: string, body: Body, signal: AbortSignal): Promise<Body> => {
  const first = await askOnce(messages, name, body, signal, ANSWER_MS)
  const { leader } = first
  const answer = typeof leader === 'string' ? await askOnce(messages, leader, body, signal, ANSWER_MS) : first
  if (answer.type === 'error') throw new Error(String(answer.text))
  return answer
}

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'Raft key-value store',
  sizes: { default: 5, allowed: [1, 3, 4, 5, 7] },
  options: {
    'snapshot-after': snapshotOption(3, 10, 100),
    'election-ms': electionOption,
    batch: batchOption(BATCH, 2, 8),
  },
  program: (world, options) => new RaftServer(world, toElectionOptions(options)),
  ready: requireSingleLeader,
  primaries: findLeaders,
  membership,
  clients: { register: openRegister, set: openSet },
  claims: ({ 'election-ms': electionMs }) => {
    const claim = {
      model: 'linearizable',
      says: '"Our goal for Raft is to implement linearizable semantics" (Ongaro and Ousterhout 2014, section 8)',
      // Allow time for several rounds of elections (section 9.3), and for clients to find the new leader.
      progressMs: 2000 + 10 * electionMs,
    } as const
    return { register: claim, set: claim }
  },
})
