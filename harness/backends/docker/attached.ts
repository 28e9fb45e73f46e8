/**
 * Attaches to containers that another program, such as Testcontainers, has started. schism creates only its agent. The
 * containers never get schism's labels, so no clean-up can remove them.
 *
 * They have no holder container (`node.ts`), so a restart gives them a new network namespace. Their owner may also
 * remove them at any time. Call `refresh` before each use.
 */

import { milliseconds, monotonicMs, realClock, sleep } from '../../base/clock.ts'
import { UsageError } from '../../base/errors.ts'
import { createSerialQueue, succeeds } from '../../base/promises.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import type { ClusterNode } from '../../plugin/members.ts'
import { type ClusterRequest, type ContainerAddress, findNode, type RunningCluster } from '../cluster.ts'
import { createNodeNetwork } from '../shared/agent/network.ts'
import { listIpAddresses } from '../shared/agent/traffic/places.ts'
import { createNodeTraffic } from '../shared/agent/traffic/traffic.ts'
import { agentPackages } from '../shared/engine/dockerfile.ts'
import { callEngine, describeEngine, type Engine, openEngine } from '../shared/engine/engine.ts'
import { ensureDebianImage } from '../shared/engine/images.ts'
import { createRunLabels } from '../shared/engine/labels.ts'
import { planLifecycle } from '../shared/lifecycle.ts'
import { createContainerAccess, execInNode } from './access.ts'
import { type Agent, startAgent } from './agent.ts'
import { type InspectedContainer, listNetworks, type PlannedFault, whyCannotInject } from './attached-limits.ts'
import { createNodeClocks } from './clocks/clocks.ts'
import { EngineConnectionMonitor } from './contact.ts'
import { describeAgentStorage } from './disks/storage.ts'
import { removeLeftovers, removeRun } from './docker.ts'
import { ExitWatcher } from './exits.ts'
import { saveLogs } from './logs.ts'
import { containerName, type DockerNode } from './node.ts'
import { createNodeProcesses } from './processes.ts'
import { awaitReady } from './ready.ts'
import { createNodeResources } from './resources.ts'
import type { Addresses } from './subnet.ts'
import { closeForwardsOnStop } from './tunnel/processes.ts'
import { isRoutable } from './tunnel/routable.ts'
import { type OpenTunnel, RELAY_NAME, startTunnel } from './tunnel/tunnel.ts'

export interface AttachRequest extends Pick<ClusterRequest, 'runId' | 'progress' | 'signal'> {
  /** Node name → ID or name of a container. */
  readonly containers: Readonly<Record<string, string>>
}

export interface AttachedCluster {
  /** The cluster to run against. Its `down` removes only the agent, never the attached containers. */
  readonly running: RunningCluster
  /** Detects which containers have been restarted or removed. */
  refresh(): Promise<void>
  /** Why a fault cannot be injected now; undefined if it can. */
  findObstacle(fault: PlannedFault, active: readonly PlannedFault[]): string | undefined
}

/** @throws UsageError if a container is not running; EnvironmentError if no engine answers */
export const attachCluster = async (request: AttachRequest): Promise<AttachedCluster> => {
  const { runId } = request
  const engine = openEngine()
  await describeEngine(engine)
  const containers = await inspectAll(engine, request.containers)
  await removeLeftovers(engine, request)
  const image = await ensureDebianImage(engine, 'agent', { packages: agentPackages }, request)
  const labels = createRunLabels(runId)
  const name = containerName(runId, 'agent')
  const storage = describeAgentStorage('plain', new Map(), labels)
  let agent: Agent | undefined
  let attached: Attached | undefined
  try {
    agent = await startAgent(engine, { name, image: image.name, labels, storage })
    const [first] = listNetworkMembers(containers)
    const isDirect = first === undefined || (await isRoutable(agent, first, first.host.ipv4))
    // On the host network, the relay can reach all container networks, and has the same address as traffic to published
    // ports.
    const relay = {
      name: containerName(runId, RELAY_NAME),
      image: image.name,
      labels,
      network: 'host',
    }
    const listAddresses = () => attached?.listAddresses() ?? []
    const started = isDirect ? undefined : await startTunnel(engine, { ...relay, listAddresses })
    attached = new Attached(engine, agent, started?.tunnel, containers, request)
    return attached
  } catch (error) {
    agent?.close()
    await succeeds(removeRun(engine, runId))
    throw error
  }
}

const inspect = (engine: Engine, name: string, id: string) =>
  callEngine(`inspect ${name}`, () => engine.getContainer(id).inspect(), [404])

const inspectAll = async (engine: Engine, ids: AttachRequest['containers']) => {
  const found: InspectedContainer[] = []
  for (const [name, id] of Object.entries(ids)) {
    const info = await inspect(engine, name, id)
    if (info === undefined) throw new UsageError(`${name}: the engine has no container ${id}`)
    if (info.State.Status !== 'running')
      throw new UsageError(`${name}: the container is ${info.State.Status}; expected a running one`)
    const twin = found.find((other) => other.info.Id === info.Id)
    if (twin !== undefined) throw new UsageError(`${name}: the same container as ${twin.name}`)
    found.push({ name, info })
  }
  return found
}

class Attached implements AttachedCluster {
  readonly running: RunningCluster
  /** The fault capabilities hold references to this array and its entries, so `refresh` updates both in place. */
  private readonly nodes: DockerNode[]
  private readonly exits = new ExitWatcher()
  private readonly inTurn = createSerialQueue()
  private links: ReturnType<typeof createNetworkFaults>
  private limits: ReturnType<typeof createNodeFaults>
  /**
   * For each node, the exposed ports on which it has ever listened. A restarted node is ready once all are open again.
   */
  private readonly ports = new Map<string, ReadonlySet<number>>()

  constructor(
    private readonly engine: Engine,
    private readonly agent: Agent,
    private readonly tunnel: OpenTunnel | undefined,
    private containers: readonly InspectedContainer[],
    private readonly request: AttachRequest,
  ) {
    this.nodes = containers.map((container) => toDockerNode(engine, container))
    this.links = createNetworkFaults(agent, tunnel, containers)
    this.limits = createNodeFaults(engine, agent, this.nodes, request)
    this.running = this.describe()
  }

  findObstacle(fault: PlannedFault, active: readonly PlannedFault[]): string | undefined {
    return this.describeRemoval() ?? whyCannotInject(fault, active, this.containers)
  }

  listAddresses(): readonly string[] {
    return listNetworkMembers(this.containers).flatMap(({ addresses }) => listIpAddresses(addresses))
  }

  private describeRemoval(): string | undefined {
    const gone = Object.keys(this.request.containers).find((name) => !this.nodes.some((node) => node.name === name))
    return gone && `the container ${gone} has been removed`
  }

  refresh(): Promise<void> {
    return this.inTurn(async () => {
      const { engine, agent, nodes, containers: before } = this
      const found = await Promise.all(
        before.map(async ({ name, info: { Id } }) => {
          const info = await inspect(engine, name, Id)
          return info === undefined ? [] : [{ name, info }]
        }),
      )
      const now = found.flat()
      this.containers = now
      const kept = now.map((one) => Object.assign(findNode(nodes, one.name), toDockerNode(engine, one)))
      nodes.splice(0, nodes.length, ...kept)
      // Rebuild the network faults when a PID changes. The old PID may now belong to an unrelated process on the host.
      if (listPids(now) !== listPids(before)) this.links = createNetworkFaults(agent, this.tunnel, now)
      if (now.length === before.length) return
      this.limits.clocks.close()
      this.limits = createNodeFaults(engine, agent, nodes, this.request)
    })
  }

  private describe(): RunningCluster {
    const { engine, agent, nodes, exits, tunnel } = this
    const attached = this
    const contact = new EngineConnectionMonitor([{ engine, agent }], tunnel)
    const processes = closeForwardsOnStop(createNodeProcesses(engine, agent, nodes, exits), nodes, tunnel)
    const members = nodes.map(toClusterNode)
    const access = createContainerAccess({ hosts: [{ engine, agent }], nodes, members, tunnel })
    const list = async () => {
      await this.refresh()
      const found = await access.list()
      for (const { name, ports } of found) this.rememberPorts(name, ports)
      return found
    }
    const ask = async () => this.requireServing(await list(), processes)
    return {
      get nodes() {
        return nodes.map(toClusterNode)
      },
      get network() {
        return attached.links.network
      },
      get traffic() {
        return attached.links.traffic
      },
      get clocks() {
        return attached.limits.clocks
      },
      get resources() {
        return attached.limits.resources
      },
      processes,
      contact,
      ...(tunnel && { tunnel }),
      facts: {},
      access: { ...access, list },
      uptimeMs: monotonicMs,
      sleep: (ms, signal) => sleep(realClock(), milliseconds(ms), signal),
      exec: async (name, argv) => execInNode(findNode(nodes, name), argv),
      primaries: async () => [],
      awaitReady: (deadlineMs, signal) => awaitReady({ systemName: 'the cluster', nodes, deadlineMs, signal, ask }),
      watchNodes: (observe) => exits.begin(nodes, observe),
      saveLogs: (folder) => saveLogs(nodes, folder),
      down: async () => {
        contact.close()
        this.limits.clocks.close()
        tunnel?.close()
        agent.close()
        await contact.unlessEngineIsGone(() => removeRun(engine, this.request.runId))
      },
    }
  }

  /**
   * Checks that every container runs and listens on its known ports.
   * @throws Error saying why a container is not ready; UsageError if it never will be
   */
  private async requireServing(found: readonly ContainerAddress[], processes: Processes): Promise<void> {
    const removal = this.describeRemoval()
    if (removal !== undefined) throw new UsageError(removal)
    for (const { name, ports } of found) {
      const { state } = await processes.state(name)
      if (state !== 'running') throw new Error(`${name} is ${state}`)
      const closed = [...this.ports.get(name)!].find((port) => !ports.includes(port))
      if (closed !== undefined) throw new Error(`${name} does not listen on port ${closed}`)
    }
  }

  /** Remembers only exposed ports. Others may be ephemeral, and change after a restart. */
  private rememberPorts(name: string, listening: readonly number[]): void {
    const { ExposedPorts = {} } = findNode(this.containers, name).info.Config
    const exposed = listening.filter((port) => `${port}/tcp` in ExposedPorts)
    this.ports.set(name, new Set([...(this.ports.get(name) ?? []), ...exposed]))
  }
}

const listPids = (containers: readonly InspectedContainer[]): string =>
  containers.map(({ info }) => info.State.Pid).join()

/** A container's addresses, and those of this machine in its network. */
const findAddresses = ({ info }: InspectedContainer): { own: Addresses; host: Addresses } | undefined => {
  const network = info.NetworkSettings.Networks[listNetworks(info)[0] ?? '']
  if (network === undefined) return undefined
  const addresses = (ipv4: string, ipv6: string) => ({ ipv4, ipv6: ipv6 || undefined })
  return {
    own: addresses(network.IPAddress, network.GlobalIPv6Address),
    host: addresses(network.Gateway, network.IPv6Gateway),
  }
}

const LOOPBACK: Addresses = { ipv4: '127.0.0.1', ipv6: undefined }

const toDockerNode = (engine: Engine, container: InspectedContainer): DockerNode => {
  const { name, info } = container
  return {
    name,
    engine,
    container: info.Id,
    containerId: info.Id,
    earlier: [],
    addresses: findAddresses(container)?.own ?? LOOPBACK,
    networkPid: info.State.Pid,
    isAttached: true,
    // Without a data folder, nothing can delete or damage its files.
    dataFolder: undefined,
    lifecycle: planLifecycle({}, info.Config),
    isSupervised: undefined,
    hasTerminal: info.Config.Tty,
    device: undefined,
    helperImage: '',
    labels: {},
  }
}

const toClusterNode = ({ name, addresses: { ipv4: host } }: DockerNode): ClusterNode => ({
  name,
  role: 'server',
  serves: true,
  address: host,
  endpoint: (port) => ({ host, port }),
})

/**
 * Lists the containers that network faults can target. A container without its own address may share the host's
 * network.
 */
const listNetworkMembers = (containers: readonly InspectedContainer[]) =>
  containers.flatMap((container) => {
    const { name, info } = container
    const found = findAddresses(container)
    if (found === undefined || info.State.Pid <= 0) return []
    return [{ name, pid: info.State.Pid, addresses: found.own, host: found.host }]
  })

const createNetworkFaults = (
  agent: Agent,
  tunnel: OpenTunnel | undefined,
  containers: readonly InspectedContainer[],
) => {
  const places = listNetworkMembers(containers)
  const ends = { members: places, host: places[0]?.host ?? LOOPBACK, tunnel }
  return {
    network: createNodeNetwork(() => agent, ends),
    traffic: createNodeTraffic(() => agent, ends),
  }
}

const createNodeFaults = (engine: Engine, agent: Agent, nodes: readonly DockerNode[], { progress }: AttachRequest) => ({
  clocks: createNodeClocks({ agent, nodes, ask: async () => undefined, warn: progress }),
  resources: createNodeResources(engine, agent, nodes),
})
