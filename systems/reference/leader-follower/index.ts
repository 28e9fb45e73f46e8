/**
 * Single-leader replication with failover, and reads from followers.
 * Source: Kleppmann, "Designing Data-Intensive Applications", 2017, chapter 5. Read `replica.ts` first.
 */
import { findLeaders, requireLeaders } from '../shared/client.ts'
import { defineReferenceSystem, namesWithRole, servers } from '../shared/system.ts'
import { tuningOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { clients } from './client.ts'
import { CONTROLLER, Controller } from './controller.ts'
import { BATCH, Replica } from './replica.ts'

const source = '(Kleppmann 2017, chapter 5)'

const byReads = {
  position: {
    model: 'sequential',
    says: `a replica answers only when it has all that the session has written or read ${source}`,
  },
  sticky: {
    model: 'consistent-prefix',
    sessions: 'sticky',
    says: `a session that always reads from the same replica never goes back in time ${source}`,
  },
  any: { model: 'eventual', says: `followers lag, and catch up in the end ${source}` },
} as const
const durable = {
  model: 'eventual',
  says: `an acknowledged write is on the synchronous follower, and survives a failover ${source}`,
} as const
const lossy = {
  model: 'best-effort',
  says: `a failover discards the writes that the new leader had not received ${source}`,
} as const

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'single-leader replication with synchronous and asynchronous followers',
  // No disk may be lost, because a replica that restarts empty would keep its role as leader or standby.
  spareDisks: 0,
  sizes: { default: 4, allowed: [4, 5] },
  options: {
    replication: {
      type: 'choice',
      summary: 'synchronous: a write waits for one follower; asynchronous: for none',
      choices: ['synchronous', 'asynchronous'],
      default: 'synchronous',
    },
    reads: {
      type: 'choice',
      summary:
        'position: at any replica that has caught up with the session; sticky: always at the same one; any: at the first that answers',
      choices: ['position', 'sticky', 'any'],
      default: 'position',
      drawn: ['position', 'position', 'sticky', 'any'],
    },
    batch: tuningOption(
      `log entries in the first shipment of an epoch; a full shipment doubles it, up to ${BATCH}`,
      BATCH,
      1,
      4,
    ),
  },
  members: (nodes) => [{ name: CONTROLLER, role: 'manager', serves: false }, ...servers(nodes - 1)],
  program: (world, options, { role }, peers) => {
    const replicas = namesWithRole(peers, 'server')
    return role === 'manager' ? new Controller(world, replicas, options.bug) : new Replica(world, replicas, options)
  },
  ready: requireLeaders(1),
  primaries: findLeaders,
  clients,
  claims: ({ replication, reads }) =>
    replication === 'asynchronous'
      ? { session: lossy, set: lossy, id: lossy }
      : { session: byReads[reads], set: durable, id: durable },
})
