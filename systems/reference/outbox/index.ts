/**
 * The transactional outbox: services with their own databases, a broker and a consumer.
 * Source: Richardson, "Microservices Patterns", 2018, section 3.3. Read `service.ts` first.
 */
import type { DeliveryCall } from '../../../harness/index.ts'
import { forwardingClient, requireLeaders } from '../shared/client.ts'
import { defineReferenceSystem, namesWithRole, servers } from '../shared/system.ts'
import { tuningOption } from '../shared/tuning.ts'
import { BATCH, BROKER, Broker, CONSUMER } from './broker.ts'
import { bugs } from './bugs.ts'
import { Consumer } from './consumer.ts'
import { Service } from './service.ts'

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'transactional outbox with a relay and an idempotent consumer',
  // No disk may be lost, because the databases are not replicated.
  spareDisks: 0,
  sizes: { default: 4, allowed: [3, 4] },
  options: {
    batch: tuningOption('maximum number of messages that the relay publishes at once', BATCH, 16),
  },
  members: (nodes) => [
    ...servers(nodes - 2),
    ...[BROKER, CONSUMER].map((name) => ({ name, role: name, serves: false })),
  ],
  program: (world, { bug, batch }, { role }, peers) => {
    if (role === BROKER) return new Broker(world)
    return role === CONSUMER ? new Consumer(world, bug) : new Service(world, namesWithRole(peers, 'server'), bug, batch)
  },
  ready: requireLeaders(0),
  clients: { delivery: forwardingClient<DeliveryCall>() },
  claims: () => ({
    delivery: {
      model: 'exactly-once',
      says: 'a message is sent if and only if its transaction commits, and the consumer discards duplicates (Richardson 2018, section 3.3)',
    },
  }),
})
