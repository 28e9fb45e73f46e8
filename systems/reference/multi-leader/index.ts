/**
 * Multi-leader replication. Each client stays with one leader.
 * Source: Kleppmann, "Designing Data-Intensive Applications", 2017, chapter 5. Read `leader.ts` first.
 */
import type { Call, IdCall, ReadWriteCall } from '../../../harness/index.ts'
import { requireLeaders } from '../shared/client.ts'
import { connectedClient } from '../shared/connection.ts'
import { defineReferenceSystem } from '../shared/system.ts'
import { batchOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { Leader } from './leader.ts'

const openClient = <C extends Call>() =>
  connectedClient<C>(async ({ f, key = null, value }, request) => (await request({ type: f, key, value })).value)

const claim = {
  model: 'causal',
  sessions: 'sticky',
  says: 'version vectors keep dependent writes in order, and all leaders resolve a conflict alike (Kleppmann 2017, chapter 5)',
} as const

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'multi-leader replication with conflict resolution',
  // A write is acknowledged when only one leader has it, so a lost disk would lose data.
  spareDisks: 0,
  sizes: { default: 3, allowed: [2, 3, 4] },
  options: { batch: batchOption(200, 8) },
  program: (world, { bug, batch }) => new Leader(world, bug, batch),
  ready: requireLeaders(0),
  clients: { session: openClient<ReadWriteCall>(), id: openClient<IdCall>() },
  claims: () => ({ session: claim, id: claim }),
})
