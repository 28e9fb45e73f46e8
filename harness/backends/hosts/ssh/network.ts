/**
 * Network faults on hosts. The rules are those of containers, confined to the named ports. Only the evidence differs:
 * firewalls often drop pings and datagrams, so probes and echoes are requests for TCP connections to those ports.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import { setTimeout as wait } from 'node:timers/promises'
import { codeOf } from '../../../../checkers/core/js-values.ts'
import { monotonicMs } from '../../../base/clock.ts'
import { EnvironmentError, UsageError } from '../../../base/errors.ts'
import type { Network } from '../../../plugin/capabilities/network.ts'
import { CLIENTS, type Echo, type EchoOptions, type Link, type Traffic } from '../../../plugin/capabilities/traffic.ts'
import type { Endpoint } from '../../../plugin/members.ts'
import { findNode } from '../../cluster.ts'
import type { PortRange } from '../../shared/agent/addresses.ts'
import { createNodeNetwork } from '../../shared/agent/network.ts'
import { deleteTables, grudgeTable, probeTable } from '../../shared/agent/nft.ts'
import { buildProgramCommand } from '../../shared/agent/programs.ts'
import { parseReplies } from '../../shared/agent/traffic/echo.ts'
import type { NetworkMember, Topology } from '../../shared/agent/traffic/places.ts'
import { buildQueueCommand } from '../../shared/agent/traffic/queue.ts'
import { createNodeTraffic } from '../../shared/agent/traffic/traffic.ts'
import type { HostNode } from './node.ts'
import { includesPort, listensAt, listSockets, type NodeSockets, requireCoveredTraffic } from './sockets.ts'

/** A port over which one end of a link reaches the other, and the time that this takes without faults. */
interface Way {
  readonly to: Endpoint
  readonly usualMs: number
}

/** The most ports of a node that are tried. */
const MAX_CANDIDATES = 8

export class HostNetwork {
  readonly network: Network
  readonly traffic: Traffic
  private readonly topology: Topology & Required<Pick<Topology, 'scope'>>
  /** The address that clients come from, as the hosts see it. `check` finds it. */
  private readonly clients = { ipv4: '', ipv6: undefined }
  /** By `FROM TO`. Clients are always FROM, because nothing may be able to connect to them. */
  private readonly ways = new Map<string, Way>()

  constructor(
    private readonly nodes: readonly HostNode[],
    private readonly ports: readonly PortRange[],
  ) {
    const members = nodes.map(({ name, host }) => ({
      name,
      pid: host.pid,
      addresses: { ipv4: host.address, ipv6: undefined },
    }))
    const spared = [...new Set(nodes.map(({ host }) => host.sshPort))]
    this.topology = { members, host: this.clients, scope: { ports, spared, sendProbes: () => this.sendProbes() } }
    const agentOf = ({ name }: NetworkMember) => findNode(nodes, name).host.agent
    this.network = createNodeNetwork(agentOf, this.topology)
    const echo: Traffic['echo'] = (links, options) => Promise.all(links.map((link) => this.echo(link, options)))
    this.traffic = { ...createNodeTraffic(agentOf, this.topology), echo }
  }

  /**
   * Tells the hosts how to remove the rules, and makes sure that the rules will match the system's traffic. Call it
   * when the system is ready, before the first fault.
   * @throws UsageError or EnvironmentError with the remedy
   */
  async check(usesQueue: boolean): Promise<void> {
    const { nodes, topology } = this
    for (const { host } of nodes) {
      await host.agent.ask('note command', [deleteTables([grudgeTable, probeTable]), 'nft', '-f', '-'])
      if (usesQueue) await host.agent.ask('note command', ['', ...buildQueueCommand(0, 'end', topology.scope)])
    }
    const all = await Promise.all(nodes.map(listOwnSockets))
    requireCoveredTraffic(all, this.ports)
    const senders = [CLIENTS, ...nodes.map(({ name }) => name)]
    await Promise.all(
      senders.flatMap((from) => all.flatMap((to) => (from === to.name ? [] : [this.findWay(from, to)]))),
    )
    await this.findClientAddress()
  }

  private async findWay(from: string, { name, address, sockets }: NodeSockets): Promise<void> {
    const host = from === CLIENTS ? findNode(this.nodes, name).host.clientHost : address
    const open = sockets
      .filter((one) => one.protocol === 'tcp' && listensAt(one, address))
      .map(({ local }) => local.port)
    const named = [...open.filter((port) => includesPort(this.ports, port)), ...this.ports.map(([first]) => first)]
    for (const port of [...new Set(named)].slice(0, MAX_CANDIDATES)) {
      const replies = await this.knock(from, { host, port }, { count: 3, gapMs: 20, waitMs: 2000 })
      if (replies.length === 0) continue
      this.ways.set(`${from} ${name}`, { to: { host, port }, usualMs: Math.min(...replies.map(({ ms }) => ms)) })
      return
    }
    throw new EnvironmentError(
      `${from} cannot reach any of --ports at ${name} (${host}), so no fault could be confirmed`,
    )
  }

  /** Clients usually come from where ssh does. With a jump host they do not, so this machine's address is tried too. */
  private async findClientAddress(): Promise<void> {
    const { host } = this.nodes[0]!
    const candidates = new Set([host.clientAddress, await findLocalAddress(host.clientHost)])
    let problem = 'ssh does not use IPv4'
    for (const address of [...candidates].filter((one) => /^[\d.]+$/.test(one))) {
      const own = this.nodes.find((node) => node.host.address === address)
      problem = `clients come from ${address}, the address of ${own?.name}; run schism on another machine`
      if (own !== undefined) continue
      this.clients.ipv4 = address
      const lost = (await this.network.probe()).find(({ outcome }) => outcome === 'dropped')
      if (lost === undefined) return
      const source = lost.from === CLIENTS ? address : findNode(this.nodes, lost.from).host.address
      problem = `packets from ${lost.from} do not arrive at ${lost.to} with the address ${source}; is there NAT between them?`
    }
    throw new UsageError(`cannot inject network faults: ${problem}`)
  }

  private sendProbes(): Promise<unknown> {
    const waysFrom = (from: string) =>
      [...this.ways].flatMap(([key, { to }]) => (key.startsWith(`${from} `) ? [to] : []))
    // The counters are the evidence, so nothing waits for an answer.
    for (const to of waysFrom(CLIENTS)) void knockFromHere(to, { count: 1 })
    const toClients = `udp/${this.clients.ipv4}:${this.ports[0]![0]}`
    return Promise.all(
      this.nodes.map(({ name, host }) => {
        const endpoints = waysFrom(name).map(({ host, port }) => `${host}:${port}`)
        return host.agent.run(buildProgramCommand('hosts/ssh/knock.pl', [1, 0, 0, toClients, ...endpoints]))
      }),
    )
  }

  /** Reports each round trip without the time that it usually takes, which the evidence of faults assumes to be 0. */
  private async echo(link: Link, options: EchoOptions): Promise<Echo> {
    const [from, to] = link.to === CLIENTS ? [link.to, link.from] : [link.from, link.to]
    const way = this.ways.get(`${from} ${to}`)
    if (way === undefined) throw new EnvironmentError(`no link leads from ${from} to ${to}`)
    const replies = await this.knock(from, way.to, options)
    return {
      link,
      sent: options.count,
      replies: replies.map((one) => ({ ...one, ms: Math.max(0, one.ms - way.usualMs) })),
    }
  }

  private async knock(from: string, to: Endpoint, options: EchoOptions): Promise<Echo['replies']> {
    if (from === CLIENTS) return knockFromHere(to, options)
    const { count, gapMs = 2, waitMs = 500 } = options
    const argv = buildProgramCommand('hosts/ssh/knock.pl', [
      count,
      gapMs / 1000,
      waitMs / 1000,
      `${to.host}:${to.port}`,
    ])
    return parseReplies(await findNode(this.nodes, from).host.agent.ask('run', ['', ...argv])).get(0) ?? []
  }
}

const listOwnSockets = async ({ name, host }: HostNode): Promise<NodeSockets> => {
  const pids = (await host.agent.listProcesses(0)).map(({ pid }) => pid)
  const sockets = (await listSockets(host.agent)).filter(({ owners }) => owners.some(({ pid }) => pids.includes(pid)))
  return { name, label: host.label, address: host.address, sockets }
}

/** Does for the clients' machine what `knock.pl` does for a host. */
const knockFromHere = async (
  to: Endpoint,
  { count, gapMs = 2, waitMs = 500 }: EchoOptions,
): Promise<Echo['replies']> => {
  const begun = monotonicMs()
  const replies = Array.from({ length: count }, async (_, sequence) => {
    await wait(sequence * gapMs)
    let sentMs = monotonicMs()
    const socket = connect({ ...to, family: 4 }).on('error', () => {})
    socket.on('lookup', () => {
      sentMs = monotonicMs()
    })
    const hasAnswer = await once(socket, 'connect', { signal: AbortSignal.timeout(Math.ceil(waitMs)) }).then(
      () => true,
      (error) => codeOf(error) === 'ECONNREFUSED',
    )
    socket.destroy()
    return hasAnswer ? [{ sequence, ms: monotonicMs() - sentMs, atMs: monotonicMs() - begun }] : []
  })
  return (await Promise.all(replies)).flat().toSorted((a, b) => a.atMs - b.atMs)
}

/** The address from which this machine sends to a host. Connecting a UDP socket sends nothing. */
const findLocalAddress = (host: string): Promise<string> =>
  new Promise((resolve) => {
    const socket = createSocket('udp4')
    socket.connect(1, host, (error?: Error) => {
      resolve(error ? '' : socket.address().address)
      socket.close()
    })
  })
