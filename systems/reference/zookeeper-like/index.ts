/**
 * A coordination service like ZooKeeper. It runs the same recipes as the real one: systems/shared/znodes.ts.
 * Source: Hunt et al., "ZooKeeper", 2010; Junqueira et al., "Zab", 2011. Read `server.ts` first.
 */
import { recipeClient, recipeOptions, type ZnodeDriver, znodeClients } from '../../shared/znodes.ts'
import { findLeaders, requireLeaders } from '../shared/client.ts'
import { defineReferenceSystem } from '../shared/system.ts'
import { bugs } from './bugs.ts'
import { Server } from './server.ts'
import { ReconnectingSession } from './session.ts'
import { performWatches } from './watch.ts'

const driver: ZnodeDriver<ReconnectingSession> = {
  createSession: (context, signal) => new ReconnectingSession(context, signal),
  classifyError: (error) => error,
}

const source = '(Hunt and others 2010, section 2.3)'
const ordered = {
  model: 'ordered-sequential',
  says: `"linearizable writes" and "FIFO client order"; reads may be stale ${source}`,
} as const
const latest = {
  model: 'linearizable',
  says: `\`sync\` followed by a read sees all earlier writes ${source}`,
} as const
const notified = {
  model: 'eventual',
  says: `"the client will see the notification event before it sees the new state" ${source}`,
} as const
const lock = {
  model: 'linearizable',
  says: 'the lock recipes give a lock to one session at a time (Hunt and others 2010, section 2.4)',
} as const

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'ZooKeeper-style coordination service: Zab, znodes, sessions and watches',
  // No disk may be lost, because the server would then vote as if it had never acknowledged an epoch or a proposal.
  spareDisks: 0,
  sizes: { default: 3, allowed: [3, 5] },
  options: recipeOptions,
  program: (world, { bug }) => new Server(world, bug),
  ready: requireLeaders(1),
  primaries: findLeaders,
  clients: { ...znodeClients(driver), watch: recipeClient(driver, performWatches) },
  claims: ({ reads }) => {
    const read = reads === 'plain' ? ordered : latest
    return {
      register: read,
      set: read,
      session: ordered,
      'watched-register': notified,
      watch: notified,
      lock,
    }
  },
})
