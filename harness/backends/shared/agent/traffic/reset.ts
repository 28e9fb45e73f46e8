/** Lists and cuts TCP connections with `ss` at one end. The other end gets a reset. */
import { CLIENTS, type Link } from '../../../../plugin/capabilities/traffic.ts'
import type { AgentLookup } from './places.ts'
import { findIngressPoint, groupByNode, listIpAddresses, type ShapingPoint, type Topology } from './places.ts'

export const listConnections = (agentOf: AgentLookup, topology: Topology, links: readonly Link[]) =>
  runSs(agentOf, topology, links, [])

/** Resets the connections on these links, and returns them. */
export const resetConnections = (agentOf: AgentLookup, topology: Topology, links: readonly Link[]) =>
  runSs(agentOf, topology, links, ['-K'])

const runSs = async (
  agentOf: AgentLookup,
  topology: Topology,
  links: readonly Link[],
  action: readonly string[],
): Promise<readonly string[]> => {
  const points = groupByNode(
    links.map((link) => normalizeDirection(link)).map((link) => findIngressPoint(link, topology)),
  )
  const listed = await Promise.all(
    [...points].map(([node, there]) =>
      agentOf(node).runIn(node.pid, ['ss', ...action, ...options, buildFilter(there)]),
    ),
  )
  return [...new Set(listed.flatMap(parseConnections))].toSorted()
}

/** Normalizes the direction of a link, so that each connection is found only once. */
const normalizeDirection = ({ from, to }: Link): Link =>
  from === CLIENTS || (to !== CLIENTS && from < to) ? { from, to } : { from: to, to: from }

const options = ['-tnHO', 'state', 'established', 'state', 'close-wait']

const buildFilter = (points: readonly ShapingPoint[]): string =>
  points
    .flatMap(({ addresses }) => [`::ffff:${addresses.ipv4}`, ...listIpAddresses(addresses)])
    .map((address) => `dst ${address.includes(':') ? `[${address}]` : address}`)
    .join(' or ')

/** Parses lines of the form `[state] receive-queue send-queue local peer`. */
export const parseConnections = (text: string): readonly string[] =>
  text
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => {
      const [local = '', peer = ''] = line.trim().split(/\s+/).slice(-2)
      return `${local.replace('::ffff:', '')} ${peer.replace('::ffff:', '')}`
    })
