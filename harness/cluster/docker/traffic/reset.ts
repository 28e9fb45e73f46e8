/** Lists and cuts TCP connections with `ss` at one end. The other end gets a reset. */
import { CLIENTS, type Link } from '../../../plugin/capabilities/traffic.ts'
import type { AgentOf } from './places.ts'
import { addressesIn, arrivalOf, byNode, type ShapingPoint, type Topology } from './places.ts'

export const connections = (agentOf: AgentOf, ends: Topology, links: readonly Link[]) =>
  ask(agentOf, ends, links, [])

/** Resets the connections on these links, and returns them. */
export const reset = (agentOf: AgentOf, ends: Topology, links: readonly Link[]) =>
  ask(agentOf, ends, links, ['-K'])

const ask = async (
  agentOf: AgentOf,
  ends: Topology,
  links: readonly Link[],
  action: readonly string[],
): Promise<readonly string[]> => {
  const places = byNode(links.map((link) => oneWay(link)).map((link) => arrivalOf(link, ends)))
  const listed = await Promise.all(
    [...places].map(([node, there]) =>
      agentOf(node).runIn(node.pid, ['ss', ...action, ...options, filterOf(there)]),
    ),
  )
  return [...new Set(listed.flatMap(parseConnections))].toSorted()
}

/** Normalizes the direction of a link, so that each connection is found only once. */
const oneWay = ({ from, to }: Link): Link =>
  from === CLIENTS || (to !== CLIENTS && from < to) ? { from, to } : { from: to, to: from }

const options = ['-tnHO', 'state', 'established', 'state', 'close-wait']

const filterOf = (places: readonly ShapingPoint[]): string =>
  places
    .flatMap(({ addresses }) => [`::ffff:${addresses.ipv4}`, ...addressesIn(addresses)])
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
