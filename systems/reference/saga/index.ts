/**
 * Orchestrated sagas: coordinators, and three services that each do one step.
 * Source: Garcia-Molina and Salem, "Sagas", 1987. Read `coordinator.ts` first.
 */
import type { SagaCall } from '../../../harness/index.ts'
import { forwardingClient, requireLeaders } from '../shared/client.ts'
import { declareBackEnds, defineReferenceSystem, namesWithRole, servers } from '../shared/system.ts'
import { bugs } from './bugs.ts'
import { Coordinator } from './coordinator.ts'
import { Participant } from './participant.ts'

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'sagas over three services, with compensation',
  // No disk may be lost, because the databases are not replicated.
  spareDisks: 0,
  sizes: { default: 4, allowed: [4, 5] },
  options: {},
  members: (nodes) => [...servers(nodes - 3), ...declareBackEnds('s', 'service', 3)],
  program: (world, { bug }, { role }, peers) =>
    role === 'service'
      ? new Participant(world, bug)
      : new Coordinator(world, namesWithRole(peers, 'server'), namesWithRole(peers, 'service'), bug),
  ready: requireLeaders(0),
  clients: { saga: forwardingClient<SagaCall>() },
  claims: () => ({
    saga: {
      model: 'eventual',
      says:
        '"either all the transactions in a saga are successfully completed or compensating transactions are run to amend a ' +
        'partial execution" (Garcia-Molina and Salem 1987)',
    },
  }),
})
