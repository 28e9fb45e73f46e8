/**
 * Closes a node's forwarded ports before schism stops the node, so that even its first client is refused
 * (`forward.ts`).
 */
import type { Processes } from '../../../plugin/capabilities/processes.ts'
import { findNode } from '../../cluster.ts'
import type { DockerNode } from '../node.ts'
import type { OpenTunnel } from './tunnel.ts'

export const closeForwardsOnStop = (
  processes: Processes,
  nodes: readonly DockerNode[],
  tunnel: OpenTunnel | undefined,
): Processes => {
  if (tunnel === undefined) return processes
  const addressesOf = (names: readonly string[]) => names.map((name) => findNode(nodes, name).addresses.ipv4)
  return {
    ...processes,
    kill: async (names) => tunnel.whileEnding(addressesOf(names), () => processes.kill(names)),
    terminate: async (names, graceMs) =>
      tunnel.whileEnding(addressesOf(names), () => processes.terminate(names, graceMs)),
  }
}
