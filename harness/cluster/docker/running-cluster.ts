/** Assembles the `RunningCluster`, with all its capabilities, from containers that have started. */

import { milliseconds, monotonicMs, realClock, sleep, wallTime } from '../../clock.ts'
import { EnvironmentError } from '../../errors.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { ClusterNode } from '../../plugin/members.ts'
import { type ClusterRequest, findNode, type RunningCluster } from '../cluster.ts'
import { clusterMembership, restrictToMembers } from '../membership.ts'
import { containerAccess, execute } from './access.ts'
import type { Agent } from './agent.ts'
import { nodeClocks } from './clocks/clocks.ts'
import { EngineContact } from './contact.ts'
import { inspectNode } from './containers.ts'
import { nodeDisks } from './disks/disks.ts'
import { syncVolumes } from './disks/storage.ts'
import type { Engine } from './engine.ts'
import { ExitWatcher } from './exits.ts'
import { nodeLogs } from './follow.ts'
import type { Images } from './images.ts'
import { joinClocks, joinDisks, joinProcesses, joinResources } from './join-hosts.ts'
import { readOutput, saveLogs } from './logs.ts'
import { nodeMessages } from './messages.ts'
import { nodeNetwork } from './network.ts'
import { containerName, type DockerNode, writeFiles } from './node.ts'
import { isPodman } from './podman.ts'
import { nodeProcesses } from './processes.ts'
import { AskedNodes, awaitReady } from './ready.ts'
import { nodeResources } from './resources.ts'
import type { Addresses } from './subnet.ts'
import { nodeTraffic } from './traffic/traffic.ts'
import { closingForwards } from './tunnel/processes.ts'
import type { OpenTunnel } from './tunnel/tunnel.ts'
import { nodeVersions } from './versions.ts'

/** The timeout for asking the system for its leaders. */
const primariesTimeoutMs = 2000

interface Parts {
  readonly hosts: readonly { readonly engine: Engine; readonly agent: Agent }[]
  /** Removes everything that the run created. */
  readonly remove: () => Promise<unknown>
  /** Labels the cluster, so that later runs do not remove it as a leftover. */
  readonly markAsKept: () => Promise<unknown>
  readonly images: Images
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
  hosts: Parts['hosts'],
  nodes: readonly DockerNode[],
  make: (engine: Engine, agent: Agent, there: readonly DockerNode[]) => T,
) =>
  hosts.map(({ engine, agent }) => {
    const there = nodes.filter((node) => node.engine === engine)
    return { names: there.map(({ name }) => name), capability: make(engine, agent, there) }
  })

export const runningCluster = (parts: Parts): RunningCluster => {
  const { hosts, peers, helpers, facts, request, host, tunnel } = parts
  const { system, systemName } = request
  const own = system.members(request.nodes).length
  const nodes = parts.nodes.slice(0, own)
  const outside = new Set(parts.nodes.slice(own).map(({ name }) => name))
  const joined = new Set<string>()
  const exits = new ExitWatcher()
  const processes = restrictToMembers(processesOf(parts, exits), outside, system)
  const containers = [...parts.nodes, ...helpers]
  const ends = [...nodes, ...helpers]
  const members = ends.map(({ networkPid: pid, ...node }) => ({ ...node, pid }))
  const agentOf = ({ name }: { readonly name: string }): Agent =>
    hosts.find(({ engine }) => engine === findNode(ends, name).engine)!.agent
  const clocks = clocksOf(parts, nodes, () => running)
  let synced: Promise<unknown> | undefined
  let begun: Date | undefined
  const contact = new EngineContact(hosts, tunnel)
  const askedNodes = new AskedNodes()
  const running: RunningCluster = {
    nodes: peers.slice(0, own).map((peer) => askedNodes.watch(peer)),
    helpers: parts.helperPeers.map((peer) => askedNodes.watch(peer)),
    ...(system.spareDisks === undefined ? {} : { spareDisks: system.spareDisks }),
    facts,
    contact,
    ...(tunnel && { tunnel }),
    access: accessOf(parts, nodes),
    network: nodeNetwork(agentOf, { members, host, tunnel }),
    traffic: nodeTraffic(agentOf, { members, host, tunnel }),
    processes,
    clocks: joinClocks(clocks),
    disks: joinDisks(onHosts(hosts, nodes, (_, agent, there) => nodeDisks(agent, there))),
    resources: joinResources(onHosts(hosts, nodes, nodeResources)),
    logs: nodeLogs(nodes),
    messages: nodeMessages(peers),
    ...membershipOf(parts, own, processes, outside, joined),
    ...(system.upgrades === undefined
      ? {}
      : { versions: nodeVersions(system.upgrades, parts, () => running) }),
    uptimeMs: monotonicMs,
    sleep: (ms, signal) => sleep(realClock(), milliseconds(ms), signal),
    exec: async (node, argv) => execute(findNode(containers, node), argv),
    argv: async (name) => readArgv(findNode(containers, name)),
    primaries: () => askPrimaries(request, running),
    awaitReady: async (deadlineMs, signal) => {
      const ask = (either: AbortSignal) => system.ready(running, either)
      const isStart = synced === undefined
      await awaitReady({ systemName, nodes, helpers, isStart, askedNodes, deadlineMs, signal, ask })
      // Sync the disks once after the first start, so that a power failure cannot lose the files written during setup.
      synced ??= syncAllVolumes(parts)
      await synced
    },
    ...outputOf(nodes, exits),
    readLoad: async () => Math.max(...(await Promise.all(hosts.map(readLoad)))),
    saveLogs: (folder) => contact.unlessEngineIsGone(() => saveLogs(containers, folder, begun)),
    ...(canReset(request)
      ? {
          reset: async () => {
            const names = nodes.map(({ name }) => name)
            if (joined.size > 0) throw new EnvironmentError('the members have changed')
            await processes.kill(names)
            await processes.wipe(names)
            for (const name of names) outside.delete(name)
            synced = undefined
            begun = wallTime()
            await processes.start(names)
          },
        }
      : {}),
    ...endingsOf(parts, nodes, clocks, contact),
  }
  return running
}

const clocksOf = (
  { hosts, request }: Parts,
  nodes: readonly DockerNode[],
  cluster: () => Cluster,
) => {
  const ask = async (node: string, signal: AbortSignal) =>
    request.system.wallTime?.(findNode(cluster().nodes, node), cluster(), signal)
  return onHosts(hosts, nodes, (_, agent, there) =>
    nodeClocks({ agent, nodes: there, ask, warn: request.progress }),
  )
}

const canReset = ({ system, needs = {} }: ClusterRequest): boolean =>
  system.hasAllInDataFolder === true &&
  !Object.values(needs)
    .flat()
    .some((need) => need === 'membership' || need === 'versions')

const accessOf = (
  { hosts, helpers, peers, request, tunnel }: Parts,
  nodes: readonly DockerNode[],
) =>
  containerAccess({
    hosts,
    nodes: [...nodes, ...helpers],
    members: peers.filter(({ name }) => nodes.some((node) => node.name === name)),
    request,
    tunnel,
  })

/** Implements `keep` and `down`, the two ways to finish with a cluster. Both close all connections to it. */
const endingsOf = (
  { hosts, peers, request, markAsKept, remove, tunnel }: Parts,
  nodes: readonly DockerNode[],
  clocks: readonly { readonly capability: { close(): void } }[],
  contact: EngineContact,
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

const processesOf = ({ hosts, nodes, tunnel }: Parts, exits: ExitWatcher): Processes =>
  closingForwards(
    joinProcesses(
      onHosts(hosts, nodes, (engine, agent, there) => nodeProcesses(engine, agent, there, exits)),
    ),
    nodes,
    tunnel,
  )

const outputOf = (
  nodes: readonly DockerNode[],
  exits: ExitWatcher,
): Pick<RunningCluster, 'watchNodes' | 'readOutput'> => ({
  watchNodes: (observe) => exits.begin(nodes, observe),
  readOutput: (name) => {
    const node = findNode(nodes, name)
    return readOutput(node, exits.findLastStart(node))
  },
})

/** Returns the load average per core of the agent's host. /proc shows the whole machine, even inside a container. */
const readLoad = async ({ agent }: { readonly agent: Agent }): Promise<number> => {
  const text = await agent.run(['cat', '/proc/loadavg', '/proc/stat'])
  return Number.parseFloat(text) / (text.match(/^cpu\d/gm)?.length ?? 1)
}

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

const syncAllVolumes = ({ hosts, nodes }: Parts): Promise<unknown> =>
  Promise.all(
    hosts.map(({ engine, agent }) =>
      syncVolumes(
        agent,
        nodes.filter((node) => node.engine === engine),
      ),
    ),
  )

/** Creates the `membership` capability, if the system can add and remove nodes. */
const membershipOf = (
  { nodes, peers, request }: Parts,
  own: number,
  processes: Processes,
  outside: Set<string>,
  joined: Set<string>,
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
      messages: nodeMessages(peers),
      clock: realClock(),
    }),
  }
}
