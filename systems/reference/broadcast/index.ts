/**
 * Broadcast protocols, from best-effort to total order.
 * Source: Hadzilacos and Toueg, "A Modular Approach to Fault-Tolerant Broadcasts", 1994. Read `node.ts` first.
 */
import type { BroadcastCall, Cluster } from '../../../harness/index.ts'
import { askStatuses } from '../shared/client.ts'
import { connectedClient } from '../shared/connection.ts'
import { defineReferenceSystem } from '../shared/system.ts'
import { bugs } from './bugs.ts'
import { BroadcastNode, disseminations } from './node.ts'

const openBroadcast = connectedClient<BroadcastCall>(async ({ f, key, value }, request) => {
  const channel = String(key)
  if (f === 'read') return (await request({ type: 'read', channel })).messages as readonly number[]
  const message = value as number
  const { after } = await request({ type: 'broadcast', channel, message })
  return after === undefined ? message : { message, after: after as readonly number[] }
})

const says =
  '"all correct processes agree on the set of messages they deliver"; each channel also has an order: none, FIFO, causal or ' +
  'total (Hadzilacos and Toueg 1994, sections 3 and 4)'

const ready = async (cluster: Cluster): Promise<void> => {
  const joining = (await askStatuses(cluster)).filter(({ member }) => member !== true).length
  if (joining > 0) throw new Error(`${joining} nodes are still joining`)
}

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'broadcast protocols, from reliable to total order',
  sizes: { default: 5, allowed: [3, 4, 5] },
  options: {
    spread: {
      type: 'choice',
      summary: 'how messages reach all nodes',
      choices: Object.keys(disseminations),
      default: 'eager',
    },
  },
  program: (world, options) => new BroadcastNode(world, options),
  ready,
  clients: { broadcast: openBroadcast },
  claims: () => ({ broadcast: { model: 'eventual', says } }),
})
