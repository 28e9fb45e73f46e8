/** Runs a system on a user's hosts, one node on each, with the agent and the faults that containers have. */
import { mkdir, writeFile } from 'node:fs/promises'
import { locateLog } from '../../../../results/store.ts'
import { milliseconds, monotonicMs, realClock, sleep } from '../../../base/clock.ts'
import { messageOf, UsageError } from '../../../base/errors.ts'
import { settleAll, succeeds } from '../../../base/promises.ts'
import type { Ability } from '../../../plugin/capabilities/abilities.ts'
import type { Clocks } from '../../../plugin/capabilities/clocks.ts'
import type { Logs } from '../../../plugin/capabilities/logs.ts'
import type { Cluster } from '../../../plugin/cluster.ts'
import type { ClusterNode } from '../../../plugin/members.ts'
import type { SshHosts } from '../../backend.ts'
import { type ClusterRequest, findNode, type RunningCluster } from '../../cluster.ts'
import { createClocks } from '../../shared/agent/clocks/clocks.ts'
import { computeVdsoPatch } from '../../shared/agent/clocks/image.ts'
import { ContactMonitor } from '../../shared/agent/contact.ts'
import { joinClocks, joinProcesses } from '../../shared/agent/join-hosts.ts'
import { formatPatch } from '../../shared/agent/memory.ts'
import { clusterMembership, restrictToMembers } from '../../shared/membership.ts'
import { createTcpMessages } from '../../shared/node/messages.ts'
import { awaitReady, ContactedNodeTracker, type StartingNode } from '../../shared/ready.ts'
import type { TlsGates } from '../tls.ts'
import { LEASE_S } from './agent.ts'
import { closeHost } from './host.ts'
import { HostNetwork } from './network.ts'
import { createHostProcesses, type HostNode } from './node.ts'
import type { OutputLine } from './output.ts'
import { type PreparedNodes, prepareNodes } from './prepare.ts'
import { includesPort } from './sockets.ts'

const PRIMARIES_TIMEOUT_MS = 2000
/** A heartbeat that takes this long counts as missed. Hosts may be on another continent. */
const SLOW_HEARTBEAT_MS = 1000

export const startOnHosts = async (request: ClusterRequest, hosts: SshHosts): Promise<RunningCluster> => {
  const prepared = await prepareNodes(request, hosts)
  const cluster = assemble(request, hosts, prepared)
  try {
    await settleAll(prepared.own.map((node) => node.start()))
    request.signal.throwIfAborted()
    return cluster
  } catch (error) {
    await succeeds(cluster.down())
    throw error
  }
}

const assemble = (request: ClusterRequest, hosts: SshHosts, prepared: PreparedNodes): RunningCluster => {
  const { system, systemName, progress, needs = {} } = request
  const { own, all, peers: members, tls } = prepared
  const isNeeded = (...some: readonly Ability[]) => some.some((one) => Object.values(needs).flat().includes(one))
  const peers = all.map((node, nth) => ({ ...members[nth]!, endpoint: createEndpoint(node, hosts, tls) }))
  const outside = new Set(all.slice(own.length).map(({ name }) => name))
  const joined = joinProcesses(all.map((node) => ({ names: [node.name], capability: createHostProcesses(node) })))
  const processes = restrictToMembers(joined, outside, system)
  const links = isNeeded('partition', 'delay', 'hold') ? new HostNetwork(own, hosts.ports) : undefined
  const clocks = isNeeded('clock') ? own.map((node) => createHostClocks(node, request, () => running)) : []
  const contact = watchContact(all)
  const askedNodes = new ContactedNodeTracker()
  const messages = createTcpMessages(peers)
  let isStart = true
  let removed: Promise<unknown> | undefined
  const running: RunningCluster = {
    nodes: peers.slice(0, own.length).map((peer) => askedNodes.watch(peer)),
    ...(system.spareDisks !== undefined && { spareDisks: system.spareDisks }),
    facts: {
      ...(hosts.attachment && { cluster: 'already running' }),
      hosts: all.map(({ name, host }) => `${name} on ${host.label} (${host.address})`).join(', '),
    },
    contact,
    processes,
    messages,
    ...(links && { network: links.network, traffic: links.traffic }),
    ...(clocks.length > 0 && { clocks: joinClocks(clocks) }),
    ...(system.membership && {
      membership: clusterMembership({
        protocol: system.membership,
        own: peers.slice(0, own.length),
        spare: peers.slice(own.length),
        outside,
        processes,
        write: (name, files) => findNode(all, name).writeFiles(files),
        messages,
        cluster: () => running,
        clock: realClock(),
      }),
    }),
    logs: followOutput(all),
    ...prepared.logAccess,
    uptimeMs: monotonicMs,
    sleep: (ms, signal) => sleep(realClock(), milliseconds(ms), signal),
    exec: async (name, argv) => findNode(all, name).exec(argv),
    // Errors are normal during a fault, and mean that no leader is known.
    primaries: async () => (await Promise.try(askPrimaries).catch(() => undefined)) ?? [],
    awaitReady: async (deadlineMs, signal) => {
      const waiting = { clock: realClock(), systemName, progress, askedNodes, isStart, deadlineMs, signal }
      const ask = (either: AbortSignal) =>
        tls ? tls.explain(() => system.ready(running, either)) : system.ready(running, either)
      await awaitReady({ ...waiting, nodes: own.map(toStartingNode), backsOff: true, ask })
      if (isStart) await links?.check(isNeeded('delay', 'hold'))
      isStart = false
    },
    watchNodes: (observe) => {
      for (const node of all) node.onExit = observe
      return {
        flush: async () => void (await Promise.all(all.map((node) => node.inspect()))),
        stop: () => {
          for (const node of all) node.onExit = undefined
        },
      }
    },
    readOutput: async (name) => findNode(all, name).readOutput(),
    readLoad: async () => Math.max(...(await Promise.all(all.map(({ host }) => host.agent.readLoad())))),
    saveLogs: async (folder) => {
      await mkdir(folder, { recursive: true })
      for (const { name, output } of all) await writeFile(locateLog(folder, name), output.format())
    },
    down: async () => {
      for (const { capability } of clocks) capability.close()
      contact.close()
      tls?.close()
      removed ??= settleAll(all.map(({ host }) => closeHost(host)))
      await removed
    },
  }
  const askPrimaries = () => system.primaries?.(running, AbortSignal.timeout(PRIMARIES_TIMEOUT_MS))
  return running
}

/** Clients get only the named ports, because any other may belong to a server that is no part of the test. */
const createEndpoint =
  ({ name, host }: HostNode, { ports }: SshHosts, tls: TlsGates | undefined): ClusterNode['endpoint'] =>
  (port) => {
    if (!includesPort(ports, port))
      throw new UsageError(`the system connects to port ${port} of ${name}; add it to --ports`)
    const endpoint = { host: host.clientHost, port }
    return tls?.find(endpoint) ?? endpoint
  }

const toStartingNode = (node: HostNode): StartingNode => ({
  name: node.name,
  address: node.host.address,
  restartPolicy: node.restartPolicy,
  start: () => node.start(),
  readExitCode: () => node.readExitCode(),
  readLastLines: async (count) => node.output.readLast(count),
})

const createHostClocks = ({ name, host: { agent } }: HostNode, request: ClusterRequest, cluster: () => Cluster) => {
  const ask = async (_: string, signal: AbortSignal) =>
    request.system.wallTime?.(findNode(cluster().nodes, name), cluster(), signal)
  const clocks = createClocks({ agent, nodes: [{ name, container: 'node' }], ask, warn: request.progress })
  let noted: Promise<unknown> | undefined
  const noteUndo = async (): Promise<unknown> => {
    const patch = computeVdsoPatch(await agent.memory.vdso())
    return agent.ask('note clock', formatPatch(patch.remove(), patch.windows))
  }
  const capability: Clocks & { close(): void } = {
    // The host must know how to restore a clock before the clock is shifted.
    set: async (...args) => {
      noted ??= noteUndo()
      await noted
      await clocks.set(...args)
    },
    clear: (kind) => clocks.clear(kind),
    read: (nodes) => clocks.read(nodes),
    ask: (node) => clocks.ask(node),
    close: () => clocks.close(),
  }
  return { names: [name], capability }
}

const watchContact = (nodes: readonly HostNode[]): ContactMonitor => {
  const agents = nodes.map(({ host }) => host.agent)
  const ping = async (): Promise<void> => {
    await Promise.all(agents.map((agent) => agent.readTime()))
    for (const node of nodes) node.watch()
  }
  const contact = new ContactMonitor(
    agents,
    { label: 'ssh', slowMs: SLOW_HEARTBEAT_MS, ping },
    (why) =>
      `lost contact with the hosts: ${why}; they heal themselves within ${LEASE_S} s, and "schism clean --hosts" makes sure`,
  )
  for (const agent of agents) agent.gone.addEventListener('abort', () => contact.lose(messageOf(agent.failure)))
  // Hosts that still answer begin to heal at once, and nothing waits for the others.
  contact.lost.addEventListener('abort', () => {
    for (const agent of agents) agent.close()
  })
  return contact
}

const followOutput = (nodes: readonly HostNode[]): Logs => ({
  follow: async (listen) => {
    const stops = nodes.map(({ name, output: { listeners } }) => {
      const listener = ({ text }: OutputLine): void => listen({ node: name, text })
      listeners.add(listener)
      return () => listeners.delete(listener)
    })
    return () => {
      for (const stop of stops) stop()
    }
  },
})
