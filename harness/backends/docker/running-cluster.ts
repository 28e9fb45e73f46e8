/** Assembles the `RunningCluster`, with all its capabilities, from containers that have started. */

import { milliseconds, monotonicMs, realClock, sleep, wallTime } from '../../base/clock.ts'
import { EnvironmentError } from '../../base/errors.ts'
import { succeeds } from '../../base/promises.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { ClusterNode } from '../../plugin/members.ts'
import { type ClusterRequest, findNode, type RunningCluster } from '../cluster.ts'
import { joinClocks, joinDisks, joinProcesses, joinResources } from '../shared/agent/join-hosts.ts'
import { explainRefusedConnection, listListeners } from '../shared/agent/listeners.ts'
import { createNodeNetwork } from '../shared/agent/network.ts'
import { createNodeTraffic } from '../shared/agent/traffic/traffic.ts'
import { findSdkFile } from '../shared/assertions/sdk-records.ts'
import type { Engine } from '../shared/engine/engine.ts'
import type { RunImages } from '../shared/engine/images.ts'
import { clusterMembership, restrictToMembers } from '../shared/membership.ts'
import { createTcpMessages } from '../shared/node/messages.ts'
import { ContactedNodeTracker } from '../shared/ready.ts'
import { Supervision } from '../shared/supervision.ts'
import { createContainerAccess, execInNode } from './access.ts'
import type { Agent } from './agent.ts'
import { ContainerAssertions } from './assertions.ts'
import { createNodeClocks } from './clocks/clocks.ts'
import { EngineConnectionMonitor } from './contact.ts'
import { inspectNode } from './containers.ts'
import { Deaths } from './deaths.ts'
import { createNodeDisks } from './disks/disks.ts'
import { syncVolumes } from './disks/storage.ts'
import { ExitWatcher } from './exits.ts'
import { createNodeLogs } from './follow.ts'
import { createLogAccess, readOutput, saveLogs } from './logs.ts'
import { containerName, type DockerNode, writeFiles } from './node.ts'
import { isPodman } from './podman.ts'
import { createNodeProcesses } from './processes.ts'
import { awaitReady, restartContainer } from './ready.ts'
import { createNodeResources } from './resources.ts'
import type { Addresses } from './subnet.ts'
import { closeForwardsOnStop } from './tunnel/processes.ts'
import type { OpenTunnel } from './tunnel/tunnel.ts'
import { createNodeVersions } from './versions.ts'

/** The timeout for asking the system for its leaders. */
const primariesTimeoutMs = 2000

interface ClusterParts {
  readonly hosts: readonly { readonly engine: Engine; readonly agent: Agent }[]
  /** Removes everything that the run created. */
  readonly remove: () => Promise<unknown>
  /** Labels the cluster, so that later runs do not remove it as a leftover. */
  readonly markAsKept: () => Promise<unknown>
  readonly images: RunImages
  /** The system's nodes, followed by spare ones. */
  readonly nodes: readonly DockerNode[]
  readonly helpers: readonly DockerNode[]
  /** The same nodes as `nodes`, with the addresses and endpoints that clients use. */
  readonly peers: readonly ClusterNode[]
  readonly helperPeers: readonly ClusterNode[]
  readonly facts: Readonly<Record<string, string>>
  readonly request: ClusterRequest
  /** The addresses that clients come from. */
  readonly host: Addresses
  /** Absent if clients connect directly. */
  readonly tunnel?: OpenTunnel
}

/** Creates one capability per host, for the nodes on that host. */
const onHosts = <T>(
  hosts: ClusterParts['hosts'],
  nodes: readonly DockerNode[],
  make: (engine: Engine, agent: Agent, hostNodes: readonly DockerNode[]) => T,
) =>
  hosts.map(({ engine, agent }) => {
    const hostNodes = nodes.filter((node) => node.engine === engine)
    return { names: hostNodes.map(({ name }) => name), capability: make(engine, agent, hostNodes) }
  })

/** What a slow start needs in order to say why it waits. */
const describeStart = ({ request: { systemName, progress }, nodes, hosts }: ClusterParts) => ({
  systemName,
  progress,
  explainRefusal: async (name: string, port: number) => {
    const { engine, networkPid } = findNode(nodes, name)
    const { agent } = hosts.find((host) => host.engine === engine)!
    // A node that has just ended has no sockets to list.
    return explainRefusedConnection(await listListeners(agent, networkPid).catch(() => []), port)
  },
})

const createAssertions = ({ request: { system, hasAssertions }, nodes, helpers }: ClusterParts) => {
  const all = system.runsTestTemplate ? [...nodes, ...helpers] : nodes
  return hasAssertions || system.runsTestTemplate ? new ContainerAssertions(all, findSdkFile(system)) : undefined
}

export const assembleRunningCluster = (parts: ClusterParts): RunningCluster => {
  const { hosts, peers, helpers, facts, request, host, tunnel } = parts
  const { system } = request
  const own = system.members(request.nodes).length
  const nodes = parts.nodes.slice(0, own)
  const outside = new Set(parts.nodes.slice(own).map(({ name }) => name))
  const joined = new Set<string>()
  const exits = new ExitWatcher()
  const assertions = createAssertions(parts)
  const containers = [...parts.nodes, ...helpers]
  const agentOf = ({ name }: { readonly name: string }): Agent =>
    hosts.find(({ engine }) => engine === findNode(containers, name).engine)!.agent
  const deaths = new Deaths(containers, agentOf, host, system.hasDynamicAddresses === true)
  const unsupervised = restrictToMembers(deaths.wrap(createProcesses(parts, exits, assertions)), outside, system)
  const { supervision, processes } = supervise(parts, unsupervised, exits)
  const members = [...nodes, ...helpers].map(({ networkPid: pid, ...node }) => ({ ...node, pid }))
  const clocks = createClocks(parts, nodes, () => running)
  let synced: Promise<unknown> | undefined
  let begun: Date | undefined
  const contact = new EngineConnectionMonitor(hosts, tunnel)
  const askedNodes = new ContactedNodeTracker()
  const waiting = { ...describeStart(parts), nodes, helpers, askedNodes }
  const running: RunningCluster = {
    nodes: peers.slice(0, own).map((peer) => askedNodes.watch(peer)),
    helpers: parts.helperPeers.map((peer) => askedNodes.watch(peer)),
    ...(system.spareDisks === undefined ? {} : { spareDisks: system.spareDisks }),
    facts,
    contact,
    ...(tunnel && { tunnel }),
    access: createAccess(parts, nodes),
    network: createNodeNetwork(agentOf, { members, host, tunnel }),
    traffic: createNodeTraffic(agentOf, { members, host, tunnel }),
    processes,
    skipKeepalives: (beyondMs) => deaths.skipKeepalives(beyondMs),
    clocks: joinClocks(clocks),
    disks: joinDisks(onHosts(hosts, nodes, (_, agent, hostNodes) => createNodeDisks(agent, hostNodes))),
    resources: joinResources(onHosts(hosts, nodes, createNodeResources)),
    logs: createNodeLogs(nodes),
    messages: createTcpMessages(peers),
    ...createMembership(parts, own, processes, outside, joined, () => running),
    ...(system.upgrades && { versions: createNodeVersions(system.upgrades, parts, () => running) }),
    uptimeMs: monotonicMs,
    sleep: (ms, signal) => sleep(realClock(), milliseconds(ms), signal),
    exec: async (node, argv) => execInNode(findNode(containers, node), argv),
    argv: async (name) => readArgv(findNode(containers, name)),
    primaries: () => askPrimaries(request, running),
    awaitReady: async (deadlineMs, signal) => {
      const ask = (either: AbortSignal) => system.ready(running, either)
      await awaitReady({ ...waiting, isStart: synced === undefined, deadlineMs, signal, ask })
      // Sync the disks once after the first start, so that a power failure cannot lose the files written during setup.
      synced ??= syncAllVolumes(parts)
      await synced
    },
    ...createOutputReaders(nodes, helpers, exits, supervision, deaths),
    readLoad: async () => Math.max(...(await Promise.all(hosts.map(({ agent }) => agent.readLoad())))),
    ...createLogAccess(containers, () => begun),
    saveLogs: (folder) => contact.unlessEngineIsGone(() => saveLogs(containers, folder, begun)),
    ...(canReset(request)
      ? {
          reset: async () => {
            const names = nodes.map(({ name }) => name)
            if (joined.size > 0) throw new EnvironmentError('the members have changed')
            await processes.kill(names)
            await processes.wipe(names)
            await assertions?.clear()
            for (const name of names) outside.delete(name)
            synced = undefined
            begun = wallTime()
            await processes.start(names)
          },
        }
      : {}),
    ...createTeardown(parts, nodes, clocks, contact),
  }
  return assertions?.attach(running) ?? running
}

const createClocks = ({ hosts, request }: ClusterParts, nodes: readonly DockerNode[], cluster: () => Cluster) => {
  const ask = async (node: string, signal: AbortSignal) =>
    request.system.wallTime?.(findNode(cluster().nodes, node), cluster(), signal)
  return onHosts(hosts, nodes, (_, agent, hostNodes) =>
    createNodeClocks({ agent, nodes: hostNodes, ask, warn: request.progress }),
  )
}

const canReset = ({ system, needs = {} }: ClusterRequest): boolean =>
  system.hasAllInDataFolder === true &&
  !Object.values(needs)
    .flat()
    .some((need) => need === 'membership' || need === 'versions')

const createAccess = ({ hosts, helpers, peers, request, tunnel }: ClusterParts, nodes: readonly DockerNode[]) =>
  createContainerAccess({
    hosts,
    nodes: [...nodes, ...helpers],
    members: peers.filter(({ name }) => nodes.some((node) => node.name === name)),
    request,
    tunnel,
  })

/** Implements `keep` and `down`, the two ways to finish with a cluster. Both close all connections to it. */
const createTeardown = (
  { hosts, peers, request, markAsKept, remove, tunnel }: ClusterParts,
  nodes: readonly DockerNode[],
  clocks: readonly { readonly capability: { close(): void } }[],
  contact: EngineConnectionMonitor,
): Pick<RunningCluster, 'keep' | 'down'> => {
  const disconnect = (): void => {
    contact.close()
    tunnel?.close()
    for (const { capability } of clocks) capability.close()
    for (const { agent } of hosts) agent.close()
  }
  return {
    keep: async () => {
      await markAsKept()
      disconnect()
      const program = (await isPodman(hosts[0]!.engine)) ? 'podman' : 'docker'
      return nodes.map(({ name }) => ({
        node: name,
        address: findNode(peers, name).address,
        shell: `${program} exec -it ${containerName(request.runId, name)} sh`,
      }))
    },
    down: async () => {
      disconnect()
      await contact.unlessEngineIsGone(remove)
    },
  }
}

const createProcesses = (
  { hosts, nodes, tunnel }: ClusterParts,
  exits: ExitWatcher,
  assertions: ContainerAssertions | undefined,
): Processes => {
  const processes = closeForwardsOnStop(
    joinProcesses(
      onHosts(hosts, nodes, (engine, agent, hostNodes) => createNodeProcesses(engine, agent, hostNodes, exits)),
    ),
    nodes,
    tunnel,
  )
  return assertions?.readBeforeStart(processes) ?? processes
}

const supervise = ({ nodes, helpers }: ClusterParts, processes: Processes, exits: ExitWatcher) => {
  const containers = [...nodes, ...helpers].map((node) => {
    const isHelper = helpers.includes(node)
    const start = () =>
      isHelper ? exits.whileStarting(node, () => restartContainer(node)) : processes.start([node.name])
    return { ...node.lifetime, name: node.name, isHelper, start }
  })
  const supervision = new Supervision(realClock('without polling'), containers)
  return { supervision, processes: supervision.wrap(processes) }
}

const createOutputReaders = (
  nodes: readonly DockerNode[],
  helpers: readonly DockerNode[],
  exits: ExitWatcher,
  supervision: Supervision,
  deaths: Deaths,
): Pick<RunningCluster, 'watchNodes' | 'readOutput'> => ({
  watchNodes: (observe) => {
    const running = helpers.filter(({ lifetime }) => lifetime?.restart && !lifetime.schedule)
    const watch = exits.begin([...nodes, ...running], (exit) => {
      // If the engine or the agent has failed, the next fault reports that.
      if (nodes.some(({ name }) => name === exit.node)) void succeeds(deaths.noteEnded([exit.node]))
      supervision.handleExit(exit, observe)
    })
    supervision.startSchedules(wallTime().getTime(), observe)
    const stop = (): void => {
      watch.stop()
      supervision.stop()
    }
    return { ...watch, stop }
  },
  readOutput: (name) => {
    const node = findNode(nodes, name)
    return readOutput(node, exits.findLastStart(node))
  },
})

const readArgv = async (node: DockerNode): Promise<readonly string[]> => {
  const { Path, Args } = await inspectNode(node)
  return [Path, ...Args]
}

const askPrimaries = async ({ system }: ClusterRequest, cluster: Cluster) => {
  try {
    return (await system.primaries?.(cluster, AbortSignal.timeout(primariesTimeoutMs))) ?? []
  } catch {
    // Errors are normal during a fault, and mean that no leader is known.
    return []
  }
}

const syncAllVolumes = ({ hosts, nodes }: ClusterParts): Promise<unknown> =>
  Promise.all(
    hosts.map(({ engine, agent }) =>
      syncVolumes(
        agent,
        nodes.filter((node) => node.engine === engine),
      ),
    ),
  )

/** Creates the `membership` capability, if the system can add and remove nodes. */
const createMembership = (
  { nodes, peers, request }: ClusterParts,
  own: number,
  processes: Processes,
  outside: Set<string>,
  joined: Set<string>,
  cluster: () => Cluster,
): Pick<Cluster, 'membership'> => {
  const protocol = request.system.membership
  if (protocol === undefined) return {}
  return {
    membership: clusterMembership({
      protocol,
      own: peers.slice(0, own),
      spare: peers.slice(own),
      outside,
      processes,
      write: (name, files) => {
        joined.add(name)
        return writeFiles(findNode(nodes, name), files)
      },
      messages: createTcpMessages(peers),
      cluster,
      clock: realClock(),
    }),
  }
}
