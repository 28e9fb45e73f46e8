/** Reads the sockets of a host, to find a node by its port and to make sure that network faults miss no traffic. */
import { EnvironmentError, UsageError } from '../../../base/errors.ts'
import type { Endpoint } from '../../../plugin/members.ts'
import type { PortRange } from '../../shared/agent/addresses.ts'
import type { Agent } from '../../shared/agent/agent.ts'

export interface Socket {
  readonly protocol: 'tcp' | 'udp'
  /** Whether it waits for connections, or for datagrams from anywhere. */
  readonly listens: boolean
  readonly local: Endpoint
  readonly remote: Endpoint
  readonly owners: readonly { readonly name: string; readonly pid: number }[]
}

export const listSockets = async (agent: Agent): Promise<readonly Socket[]> =>
  parseSockets(await agent.run(['ss', '-Htunap', 'exclude', 'time-wait']))

/** Parses lines of the form `protocol state receive-queue send-queue local peer [users]`. */
export const parseSockets = (text: string): readonly Socket[] =>
  [...text.matchAll(/^(tcp|udp) +(\S+) +\d+ +\d+ +(\S+) +(\S+)(.*)/gm)].map(
    ([, protocol, state, local, remote, users]) => ({
      protocol: protocol as Socket['protocol'],
      listens: state === 'LISTEN' || state === 'UNCONN',
      local: parseEndpoint(local!),
      remote: parseEndpoint(remote!),
      // A process chooses its name, but 15 characters are too few to forge a whole entry.
      owners: [...users!.matchAll(/\("(.{0,15}?)",pid=(\d+),fd=\d+\)/g)].map(([, name, pid]) => ({
        name: name!,
        pid: Number(pid),
      })),
    }),
  )

const parseEndpoint = (text: string): Endpoint => {
  const cut = text.lastIndexOf(':')
  return { host: text.slice(0, cut).replaceAll(/[[\]]|::ffff:|%.*/g, ''), port: Number(text.slice(cut + 1)) }
}

export const includesPort = (ranges: readonly PortRange[], port: number): boolean =>
  ranges.some(([first, last]) => port >= first && port <= last)

const ANY_ADDRESS = ['*', '0.0.0.0', '::']

/** Whether a socket takes what is sent to this address. */
export const listensAt = ({ listens, local }: Socket, address: string): boolean =>
  listens && [address, ...ANY_ADDRESS].includes(local.host)

/**
 * Clients would otherwise write to a server that is not part of the test.
 * @throws EnvironmentError if a process listens on one of the ports
 */
export const requireFreePorts = (label: string, sockets: readonly Socket[], ports: readonly PortRange[]): void => {
  const taken = sockets.find(({ listens, local }) => listens && includesPort(ports, local.port))
  if (taken === undefined) return
  const by = taken.owners[0] ? ` by ${taken.owners[0].name} (process ${taken.owners[0].pid})` : ''
  throw new EnvironmentError(`${label}: port ${taken.local.port} is in use${by}; stop it, or test it with --attach`)
}

export interface NodeSockets {
  readonly name: string
  readonly label: string
  readonly address: string
  /** Only those of the node's processes. */
  readonly sockets: readonly Socket[]
}

/** Below this, a UDP port is a server's. Above it, it is usually that of a request, such as one to a name server. */
const FIRST_EPHEMERAL_PORT = 32_768

const isSame = (a: Endpoint, b: Endpoint): boolean => a.host === b.host && a.port === b.port

/**
 * A partition that leaves a way between two nodes open would let a broken system pass.
 * @throws UsageError if nodes talk over a port or an address that the rules would not match
 */
export const requireCoveredTraffic = (nodes: readonly NodeSockets[], ports: readonly PortRange[]): void => {
  for (const node of nodes)
    for (const socket of node.sockets) {
      const { protocol, listens, local, remote } = socket
      const isNamed = includesPort(ports, local.port) || includesPort(ports, remote.port)
      const isServer = protocol === 'udp' && listensAt(socket, node.address) && local.port < FIRST_EPHEMERAL_PORT
      if (isServer && !isNamed)
        throw new UsageError(`${node.name} listens on UDP port ${local.port}; add it to --ports`)
      const isOtherEnd = (other: Socket) => isSame(other.local, remote) && isSame(other.remote, local)
      const peer = nodes.find((one) => one !== node && one.sockets.some(isOtherEnd))
      if (listens || peer === undefined || local.host === remote.host) continue
      if (local.host !== node.address)
        throw new UsageError(
          `${node.name} talks to ${peer.name} from ${local.host}, but network faults would use ${node.address}; ` +
            `write ${node.label}/ADDRESS in --hosts, with the IPv4 address that the nodes use`,
        )
      if (!isNamed && node.sockets.some((one) => one.listens && one.local.port === local.port))
        throw new UsageError(`${peer.name} talks to port ${local.port} of ${node.name}; add it to --ports`)
    }
}
