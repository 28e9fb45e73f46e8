/** The server of `member.go` as a system. The variable BUG names the planted bug; without one it is correct. */
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { type ClusterNode, DefiniteError, defineSystem, Refused } from 'schism'

const UNAVAILABLE = 11

interface Answer {
  readonly type: string
  readonly code?: number
  readonly value?: number
  readonly members?: Readonly<Record<string, string>>
  readonly isMember?: boolean
  readonly isLeader?: boolean
}

/** Opens a connection for one request at a time. */
const connect = (node: ClusterNode) => {
  const socket = createConnection({ ...node.endpoint(7000), noDelay: true }).on('error', () => {})
  const lines = createInterface({ input: socket }).on('error', () => {})
  socket.on('close', () => lines.emit('error', new Error('the connection is closed')))
  const send = async (body: object, signal: AbortSignal): Promise<Answer> => {
    if (socket.destroyed) throw new Error('the connection is closed')
    socket.write(`${JSON.stringify({ body })}\n`)
    const [line] = await once(lines, 'line', { signal })
    const answer: Answer = JSON.parse(line).body
    if (answer.code === UNAVAILABLE) throw new DefiniteError('unavailable')
    return answer
  }
  return { socket, send, close: async () => void socket.destroy() }
}

const ask = (node: ClusterNode, body: object, signal: AbortSignal): Promise<Answer> => {
  const { send, close } = connect(node)
  return send(body, signal).finally(close)
}

export default defineSystem({
  summary: "a key-value server on etcd's Raft library",
  image: { packages: ['bash'] },
  version: '1',
  sizes: { default: 3, allowed: [3, 5] },
  options: {},
  members: (length) =>
    Array.from({ length }, (_, nth) => ({ name: `n${nth + 1}`, role: 'server', serves: true })),
  spec: ({ name }, peers) => ({
    argv: ['/member', process.env.BUG ?? 'correct', name, ...peers.map((peer) => peer.name)],
    env: { SCHISM_DATA: '/data' },
    dataFolder: '/data',
    settings: { binds: [{ from: join(import.meta.dirname, 'member'), to: '/member' }] },
  }),
  // The server takes a damaged record for the end of its log, so it promises nothing after damage.
  spareDisks: 0,
  async ready({ nodes }, signal) {
    for (const node of nodes) await ask(node, { type: 'read', key: 'ready' }, signal)
  },
  async primaries({ nodes }, signal) {
    const soon = AbortSignal.any([signal, AbortSignal.timeout(500)])
    const states = await Promise.all(
      nodes.map((node) => ask(node, { type: 'status' }, soon).catch(() => undefined)),
    )
    return nodes.filter((_, nth) => states[nth]?.isLeader).map(({ name }) => name)
  },
  membership: {
    async view(via, _, signal) {
      const { members = {}, isMember } = await ask(via, { type: 'status' }, signal)
      if (!isMember) throw new Error('it is no member')
      return { members: Object.keys(members), identities: members }
    },
    remove: (via, { name }, signal) => ask(via, { type: 'remove', node_id: name }, signal),
  },
  commands: {
    compact: async (node, _, signal) => void (await ask(node, { type: 'compact' }, signal)),
    'transfer-leadership': async (node, _, signal) =>
      void (await ask(node, { type: 'lead' }, signal)),
  },
  clients: {
    register: async ({ node }) => {
      const { socket, send, close } = connect(node)
      await once(socket, 'connect')
      return {
        async invoke({ f, key = 0, value }, signal) {
          const [from, to] = Array.isArray(value) ? value : []
          const answer = await send(
            { type: f, key, ...(f === 'cas' ? { from, to } : { value }) },
            signal,
          )
          if (f === 'cas' && answer.type === 'error') throw new Refused(value)
          return f === 'read' ? (answer.value ?? null) : value
        },
        close,
      }
    },
  },
  claims: () => ({ register: { model: 'linearizable', says: 'Raft, with leases for reads' } }),
})
