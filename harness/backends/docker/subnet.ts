/**
 * Creates a run's network: a bridge with no route out, on a random /24 of 198.18.0.0/15, which is reserved for
 * benchmarks and so is in no real network. Runs choose independently: if the engine refuses an overlap, another subnet
 * is tried.
 */

import { randomInt } from 'node:crypto'
import { networkInterfaces } from 'node:os'
import { parseCidr, rangesOverlap } from '../../base/addresses.ts'
import { EnvironmentError } from '../../base/errors.ts'
import type { Addresses } from '../shared/agent/addresses.ts'
import { describeEngineError, type Engine } from '../shared/engine/engine.ts'
import type { Labels } from '../shared/engine/labels.ts'

const subnetCount = 512
/** The last byte of the first member's address; the bridge is .1. */
const firstHost = 11

export interface Subnet {
  readonly name: string
  /** Whether it spans the hosts of a Swarm. */
  readonly isOverlay?: boolean
  readonly ipv4: string
  /** Undefined if the engine or the kernel has no IPv6. */
  readonly ipv6: string | undefined
  /** The host's addresses in it, from which clients connect. */
  readonly host: Addresses
  /** The addresses of the n-th member, from 0. */
  addresses(member: number): Addresses
}

export type { Addresses }

/** Creates the network of a run. @throws EnvironmentError when every subnet is taken */
export const createSubnet = async (
  engine: Engine,
  options: {
    readonly name: string
    readonly labels: Labels
    readonly members: number
    readonly ipv4Only?: boolean
    readonly isOverlay?: boolean
  },
): Promise<Subnet> => {
  if (options.members > 255 - firstHost)
    throw new EnvironmentError(`${options.members} nodes do not fit into one subnet`)
  const taken = findTakenSubnets([...(await engineSubnets(engine)), ...hostAddresses()])
  const { isOverlay = false } = options
  let withIpv6 = options.ipv4Only !== true && !isOverlay
  for (;;) {
    const number = chooseSubnet(taken, randomInt)
    if (number === undefined)
      throw new EnvironmentError(`all ${subnetCount} subnets of 198.18.0.0/15 are taken: run schism clean`)
    const subnet = { ...describeSubnet(options.name, number, withIpv6), isOverlay }
    try {
      await createNetwork(engine, subnet, options.labels)
      return subnet
    } catch (error) {
      const reason = describeEngineError(error)
      if (isOverlapError(reason)) taken.add(number)
      else if (withIpv6 && /ipv6|ip6tables/i.test(reason)) withIpv6 = false
      else throw new EnvironmentError(`cannot create network ${options.name}: ${reason}`)
    }
  }
}

/** Whether an engine refused a network because its subnet is taken. */
export const isOverlapError = (reason: string): boolean => /overlap|conflict|already used/i.test(reason)

/** Returns the indexes of the candidate /24 subnets that overlap any of the given ranges (`a.b.c.d/len`). */
export const findTakenSubnets = (cidrs: readonly string[]): Set<number> => {
  const taken = new Set<number>()
  for (const cidr of cidrs) {
    const range = parseCidr(cidr)
    if (range === undefined) continue
    for (let number = 0; number < subnetCount; number++) {
      const first = base + number * 256
      if (rangesOverlap(range, { first, last: first + 255 })) taken.add(number)
    }
  }
  return taken
}

/** Picks a random free subnet; undefined if all are taken. `pick(n)` returns an integer below n. */
export const chooseSubnet = (taken: ReadonlySet<number>, pick: (below: number) => number): number | undefined => {
  const free = Array.from({ length: subnetCount }, (_, n) => n).filter((n) => !taken.has(n))
  return free.length === 0 ? undefined : free[pick(free.length)]
}

export const describeSubnet = (name: string, number: number, withIpv6: boolean): Subnet => {
  const prefix = `198.${18 + (number >> 8)}.${number & 255}`
  // A unique local prefix (RFC 4193), whose 40 random bits are a constant here.
  const prefix6 = `fd53:6368:6973:${number.toString(16)}`
  return {
    name,
    ipv4: `${prefix}.0/24`,
    ipv6: withIpv6 ? `${prefix6}::/64` : undefined,
    host: { ipv4: `${prefix}.1`, ipv6: withIpv6 ? `${prefix6}::1` : undefined },
    addresses: (member) => ({
      ipv4: `${prefix}.${firstHost + member}`,
      ipv6: withIpv6 ? `${prefix6}::${(firstHost + member).toString(16)}` : undefined,
    }),
  }
}

const base = 198 * 2 ** 24 + 18 * 2 ** 16

const engineSubnets = async (engine: Engine): Promise<readonly string[]> =>
  (await engine.listNetworks()).flatMap((network) =>
    (network.IPAM?.Config ?? []).flatMap(({ Subnet }) => (Subnet === undefined ? [] : [Subnet])),
  )

const hostAddresses = (): readonly string[] =>
  Object.values(networkInterfaces()).flatMap((addresses) =>
    (addresses ?? []).flatMap(({ cidr }) => (cidr === null ? [] : [cidr])),
  )

/** Creates the network for a subnet. @throws the engine's error, unchanged */
export const createNetwork = (engine: Engine, subnet: Subnet, labels: Labels) =>
  engine.createNetwork({
    Name: subnet.name,
    ...(subnet.isOverlay ? { Driver: 'overlay', Attachable: true } : { Driver: 'bridge' }),
    Internal: true,
    CheckDuplicate: true,
    EnableIPv6: subnet.ipv6 !== undefined,
    IPAM: {
      Driver: 'default',
      Config: [
        { Subnet: subnet.ipv4, Gateway: subnet.host.ipv4 },
        ...(subnet.ipv6 === undefined ? [] : [{ Subnet: subnet.ipv6 }]),
      ],
    },
    Labels: { ...labels },
  })
