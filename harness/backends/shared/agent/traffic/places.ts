/**
 * Finds the node at which a link is shaped, since our rules exist only in the nodes' network namespaces. A link to a
 * node is shaped on arrival, so the sender's kernel notices nothing. A link to the clients, which run on the host or
 * behind the tunnel's relay, is shaped on departure.
 */

import { EnvironmentError } from '../../../../base/errors.ts'
import { CLIENTS, type Link } from '../../../../plugin/capabilities/traffic.ts'
import type { Endpoint } from '../../../../plugin/members.ts'
import type { Addresses, PortScope } from '../addresses.ts'
import type { Agent } from '../agent.ts'

/** A node's addresses and network namespace, which is all that network faults need. */
export interface NetworkMember {
  readonly name: string
  readonly addresses: Addresses
  /** The host pid of the process that owns the network namespace. */
  readonly pid: number
}

/** Returns the agent that runs on the same host as a node. */
export type AgentLookup = (member: NetworkMember) => Agent

export interface ShapingPoint {
  readonly link: Link
  /** The node whose network namespace holds the rules for this link. */
  readonly at: NetworkMember
  readonly direction: 'in' | 'out'
  /** The name of the link's other end: a node, or the clients. */
  readonly peer: string
  readonly addresses: Addresses
}

export interface Topology {
  readonly members: readonly NetworkMember[]
  /** The addresses that clients come from. */
  readonly host: Addresses
  /** Absent if clients connect directly. */
  readonly tunnel?: { sendDatagrams(to: readonly Endpoint[]): Promise<void> } | undefined
  /** Present on a user's hosts. Their firewalls may let nothing through but these ports, so probes must use them. */
  readonly scope?: PortScope & { sendProbes(): Promise<unknown> }
}

/**
 * Places a link's rules at its receiver, or at its sender if the receiver is the clients.
 * @throws EnvironmentError if both ends of the link are the same, or it names an unknown node
 */
export const findIngressPoint = (link: Link, topology: Topology): ShapingPoint =>
  link.to === CLIENTS ? at(link, topology, 'out') : at(link, topology, 'in')

/** Places a link's rules at its sender, or at its receiver if the sender is the clients. */
export const findEgressPoint = (link: Link, topology: Topology): ShapingPoint =>
  link.from === CLIENTS ? at(link, topology, 'in') : at(link, topology, 'out')

/** Groups shaping points by the node that holds their rules, and drops duplicates. */
export const groupByNode = (points: readonly ShapingPoint[]): ReadonlyMap<NetworkMember, readonly ShapingPoint[]> => {
  const found = new Map<NetworkMember, ShapingPoint[]>()
  for (const point of points) {
    const there = found.get(point.at)
    if (there === undefined) found.set(point.at, [point])
    else if (!there.some((other) => isSame(other, point))) there.push(point)
  }
  return found
}

export const listIpAddresses = ({ ipv4, ipv6 }: Addresses): readonly string[] =>
  ipv6 === undefined ? [ipv4] : [ipv4, ipv6]

const isSame = (a: ShapingPoint, b: ShapingPoint): boolean => a.direction === b.direction && a.peer === b.peer

const at = (link: Link, { members, host }: Topology, direction: 'in' | 'out'): ShapingPoint => {
  const { from, to } = link
  if (from === to) throw new EnvironmentError(`no link leads from ${from} to itself`)
  const [own, peer] = direction === 'in' ? [to, from] : [from, to]
  const find = (name: string): NetworkMember => {
    const member = members.find((one) => one.name === name)
    if (member === undefined) throw new EnvironmentError(`a link names ${name}: no such node`)
    return member
  }
  const addresses = peer === CLIENTS ? host : find(peer).addresses
  return { link, at: find(own), direction, peer, addresses }
}
