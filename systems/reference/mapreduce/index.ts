/**
 * MapReduce: three replicas of the coordinator, and workers.
 * Source: Dean and Ghemawat, "MapReduce", 2004. Read `worker.ts` first.
 */
import type { JobCall } from '../../../harness/index.ts'
import { findLeaders, forwardingClient, requireLeaders } from '../shared/client.ts'
import { declareBackEnds, defineReferenceSystem, namesWithRole, servers } from '../shared/system.ts'
import { bugs } from './bugs.ts'
import { Coordinator } from './coordinator.ts'
import { Worker } from './worker.ts'

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'MapReduce with a replicated coordinator, re-execution and backup tasks',
  // The coordinator's Raft membership is fixed, so a replica that has lost its disk cannot rejoin.
  spareDisks: 0,
  sizes: { default: 6, allowed: [5, 6] },
  options: {},
  members: (nodes) => [...servers(3), ...declareBackEnds('w', 'worker', nodes - 3)],
  program: (world, { bug }, { role }, peers) =>
    new (role === 'worker' ? Worker : Coordinator)(world, namesWithRole(peers, 'server'), bug),
  ready: requireLeaders(1),
  primaries: findLeaders,
  clients: { job: forwardingClient<JobCall>() },
  claims: () => ({
    job: {
      model: 'exactly-once',
      says: '"the same output as would have been produced by a non-faulting sequential execution" (Dean and Ghemawat 2004, section 3.3)',
    },
  }),
})
