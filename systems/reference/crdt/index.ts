/**
 * A store of conflict-free replicated data types.
 * Source: Almeida et al., "Delta State Replicated Data Types", 2018. Read `types.ts` first.
 */

import type { Body, Client, ClientContext, CrdtCall } from '../../../harness/index.ts'
import { askStatuses } from '../shared/client.ts'
import { connectedClient } from '../shared/connection.ts'
import { defineReferenceSystem } from '../shared/system.ts'
import { tuningOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { CrdtNode } from './node.ts'

const LATEST = 'latest'

/**
 * The client sends the latest timestamp that it has seen with each request. Its node may have lost its disk, and a new
 * write must still win over the writes that the client has seen. This token also repairs the clock of a node that has
 * forgotten its timestamps by mistake, so hunts switch it off in half of their runs.
 */
const openCrdt = (context: ClientContext): Promise<Client<CrdtCall>> => {
  const { session = new Map(), options } = context
  return connectedClient<CrdtCall>(async ({ f, key: name, value }, request) => {
    const ask = async (body: Body): Promise<Body> => {
      const latest = (session.get(LATEST) as number | undefined) ?? 0
      const answer = await request({ ...body, key: String(name), latest })
      if (options['session-token']) session.set(LATEST, Math.max(latest, answer.latest as number))
      return answer
    }
    if (f === 'read') return (await ask({ type: 'read' })).value as CrdtCall['value']
    const { details } = await ask({ type: 'update', update: { f, ...value } })
    return { ...value, ...(details as object) } as CrdtCall['value']
  })(context)
}

const says =
  '"Strong convergence: correct replicas that have delivered the same updates have equivalent ' +
  'state" (Shapiro, Preguiça, Baquero, Zawirski 2011, definition 2.3)'

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'CRDT store with delta synchronization',
  sizes: { default: 3, allowed: [3, 4, 5] },
  options: {
    'session-token': {
      type: 'flag',
      summary: 'whether clients send the latest timestamp that they have seen with each request',
      default: true,
      drawn: [true, false],
    },
    'kept-changes': tuningOption(
      'recent changes that a node keeps; a peer that needs older ones gets the whole state',
      40,
      2,
      10,
    ),
  },
  // One disk may be lost, because an update is acknowledged only when two nodes have it.
  spareDisks: 1,
  program: (world, options) => new CrdtNode(world, options.bug, options['kept-changes']),
  ready: async (cluster) => void (await askStatuses(cluster)),
  clients: { crdt: openCrdt },
  claims: (options) => ({
    crdt: {
      model: 'eventual',
      says,
      ...(!options['session-token'] && { timestampOrder: 'replica' }),
    },
  }),
})
