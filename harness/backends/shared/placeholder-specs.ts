/** Reads the specifications of a system's nodes without starting any, to see what they will need. */
import { collectDefaults } from '../../base/define.ts'
import type { NodeSpec } from '../../plugin/container.ts'
import type { Member } from '../../plugin/members.ts'
import type { System } from '../../plugin/system.ts'

/** Maps the nodes and helpers of a cluster of the default size to their specifications with default options. */
export const listPlaceholderSpecs = (system: System): ReadonlyMap<string, NodeSpec> => {
  // The address is reserved for documentation (RFC 5737), and nothing connects to it.
  const toPeer = (member: Member) => ({ ...member, address: '192.0.2.1' })
  const peers = [...system.members(system.sizes.default), ...(system.helpers ?? [])].map(toPeer)
  const options = collectDefaults(system.options)
  return new Map(peers.map((peer) => [peer.name, system.spec(peer, peers, options)]))
}
