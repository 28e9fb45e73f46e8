/**
 * Checks whether a subnet would shadow addresses that the host uses. The engine routes a network's subnet to its
 * bridge, so the containers would receive the host's traffic to these addresses.
 */
import { getServers } from 'node:dns'
import { readFileSync } from 'node:fs'
import { BlockList, isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import { tryOr } from '../../../checkers/core/try-or.ts'
import { formatIpv4 } from '../../base/addresses.ts'

export interface HostAddresses {
  readonly nameServers: readonly string[]
  /** The host's routes, as CIDR ranges or single addresses. */
  readonly routes: readonly string[]
}

/** Private networks (RFC 1918 and 4193), and the range for benchmarks. */
const PRIVATE = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '198.18.0.0/15', 'fc00::/7']

/** @returns why the subnet is unsafe to use, or undefined if it is safe */
export const findSubnetConflict = (subnet: string, host: HostAddresses): string | undefined => {
  if (!PRIVATE.some((range) => contains(range, subnet))) return 'is not a private range'
  const server = host.nameServers.find((address) => contains(subnet, address))
  if (server !== undefined) return `contains the host's name server ${server}`
  const route = host.routes.find((range) => contains(range, subnet) || contains(subnet, range))
  return route && `overlaps the host's route to ${route}`
}

const parseRange = (text: string) => {
  const [, address = '', digits] = /^([^/]+)(?:\/(\d+))?$/.exec(text) ?? []
  const version = isIP(address)
  const [family, bits] = version === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const)
  const length = Number(digits ?? bits)
  return version === 0 || length > bits ? undefined : { address, family, length }
}

const contains = (outerText: string, innerText: string): boolean => {
  const [outer, inner] = [parseRange(outerText), parseRange(innerText)]
  if (outer === undefined || inner?.family !== outer.family) return false
  const list = new BlockList()
  list.addSubnet(outer.address, outer.length, outer.family)
  return inner.length >= outer.length && list.check(inner.address, inner.family)
}

/** Matches the engine's own bridges, whose routes are ignored. The engine detects overlaps with those by itself. */
const ENGINE_BRIDGE = /^(docker0|docker_gwbridge|br-[0-9a-f]{12}|(cni-)?podman\d+)$/

/**
 * Reads this machine's routes and name servers. Without /proc (macOS, Windows), only its interfaces' networks are
 * found.
 */
export const readOwnAddresses = (): HostAddresses => {
  const { nameServers, routes } = readHostAddresses(readIfPresent, networkInterfaces())
  return { nameServers: [...nameServers, ...getServers()], routes }
}

/**
 * Collects a host's routes and name servers.
 * @param read returns the text of a file on that host, or '' if it is missing
 */
export const readHostAddresses = (
  read: (path: string) => string,
  interfaces: ReturnType<typeof networkInterfaces>,
): HostAddresses => {
  const rows = (path: string) =>
    read(path)
      .split('\n')
      .map((line) => line.trim().split(/\s+/))
  const routes = [
    ...rows('/proc/net/route').slice(1).flatMap(parseIpv4Route),
    ...rows('/proc/net/ipv6_route').flatMap(parseIpv6Route),
    ...Object.entries(interfaces).flatMap(([device, addresses = []]) =>
      addresses.map(({ cidr, address }) => ({ device, range: cidr ?? address })),
    ),
  ]
  return {
    // With systemd-resolved, the first file names only a local stub.
    nameServers: ['/etc/resolv.conf', '/run/systemd/resolve/resolv.conf']
      .flatMap(rows)
      .flatMap(([key, address]) => (key === 'nameserver' && address ? [address] : [])),
    routes: routes
      // Ignore the default route, which overlaps every subnet, and the two /1 routes that VPN clients replace it with.
      .filter(({ device, range }) => !ENGINE_BRIDGE.test(device) && !/\/[01]$/.test(range))
      .map(({ range }) => range),
  }
}

const parseIpv4Route = ([device = '', target, gateway, , , , , mask]: readonly string[]) => {
  if (mask === undefined) return []
  const toNumber = (hex = '') => Buffer.from(hex, 'hex').readUInt32LE()
  const length = toNumber(mask).toString(2).replaceAll('0', '').length
  const ranges = [`${formatIpv4(toNumber(target))}/${length}`, formatIpv4(toNumber(gateway))]
  return ranges.map((range) => ({ device, range }))
}

const parseIpv6Route = ([target, length = '', , , gateway, , , , , device]: readonly string[]) => {
  if (device === undefined) return []
  const toAddress = (hex = '') => hex.replaceAll(/(.{4})(?!$)/g, '$1:')
  const ranges = [`${toAddress(target)}/${Number.parseInt(length, 16)}`, toAddress(gateway)]
  return ranges.map((range) => ({ device, range }))
}

const readIfPresent = (path: string): string => tryOr('', () => readFileSync(path, 'utf8'))
