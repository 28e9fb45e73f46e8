/** Finds out where a node listens for TCP connections. */
import type { Explanation } from '../ready.ts'
import type { Agent } from './agent.ts'

export interface Listener {
  readonly port: number
  /** Whether it is on a loopback address, which clients cannot reach. */
  readonly isLocal: boolean
}

/** The engine's name server listens here in every container. */
const NAME_SERVER = '127.0.0.11'

/** Lists a node's listening sockets, by their ports. */
export const listListeners = async (agent: Agent, networkPid: number): Promise<readonly Listener[]> => {
  const sockets = await agent.runIn(networkPid, ['ss', '-Hltn'])
  return [...sockets.matchAll(/^LISTEN\s+\d+\s+\d+\s+(\S+):(\d+)\s/gm)]
    .filter(([, address]) => address !== NAME_SERVER)
    .map(([, address, port]) => ({
      port: Number(port),
      isLocal: /^(127\.|\[::1\]|\[::ffff:127\.)/.test(address!),
    }))
    .toSorted((a, b) => a.port - b.port)
}

/**
 * Returns why nobody accepts connections on this port, or undefined if the node listens nowhere yet, or does listen
 * there.
 */
export const explainRefusedConnection = (listeners: readonly Listener[], port: number): Explanation | undefined => {
  const there = listeners.filter((one) => one.port === port)
  if (there.some(({ isLocal }) => !isLocal)) return undefined
  if (there.length > 0) return { reason: `it listens only on 127.0.0.1:${port}`, mistake: 'listens-on-localhost' }
  const others = [...new Set(listeners.map((one) => one.port))]
  if (others.length === 0) return undefined
  const reason = `it listens on port${others.length > 1 ? 's' : ''} ${others.join(', ')}, not on ${port}`
  return { reason, mistake: 'wrong-port' }
}
