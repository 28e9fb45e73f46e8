/**
 * Starts and stops a run's containers, on a private network with no route out. If the controller is killed, the next
 * run removes the containers that it left behind.
 */

import { monotonicMs } from '../../base/clock.ts'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import { settleAll } from '../../base/promises.ts'
import type { Member } from '../../plugin/members.ts'
import type { CleanOptions, ProbeRequest } from '../backend.ts'
import { type ClusterRequest, type RunningCluster, toClusterNode } from '../cluster.ts'
import { listIpAddresses } from '../shared/agent/traffic/places.ts'
import { withSdkOutput } from '../shared/assertions/sdk-records.ts'
import type { PreparedImage } from '../shared/engine/build.ts'
import {
  callEngine,
  describeEngine,
  type Engine,
  type EngineInfo,
  engineAddress,
  openEngine,
} from '../shared/engine/engine.ts'
import { prepareImages, type RunImages } from '../shared/engine/images.ts'
import { createRunLabels, labelKeys } from '../shared/engine/labels.ts'
import { listSpareMembers } from '../shared/membership.ts'
import { readVersions } from '../shared/versions.ts'
import { requireAbilities } from './abilities.ts'
import { type Agent, startAgent } from './agent.ts'
import { SLOW_ROUND_TRIP_MS } from './contact.ts'
import { chooseStorage, describeAgentStorage } from './disks/storage.ts'
import { requireFreeSubnets } from './engine-host.ts'
import { containerName, type DockerNode } from './node.ts'
import { startNodes } from './nodes.ts'
import { createRunNetwork } from './planned-subnet.ts'
import { cleanLeftovers, listKeptRuns, removeLabelled, removeOldImages, removeOnAllHosts } from './remove.ts'
import { assembleRunningCluster } from './running-cluster.ts'
import type { Addresses, Subnet } from './subnet.ts'
import { checkEngineSupport } from './support.ts'
import { copyImages, type OtherEngine, openOtherEngines, requireSwarm } from './swarm.ts'
import { isRoutable } from './tunnel/routable.ts'
import { type OpenTunnel, RELAY_NAME, startTunnel } from './tunnel/tunnel.ts'

export const dockerCluster = {
  up: async (request: ClusterRequest): Promise<RunningCluster> => {
    const engine = openEngine()
    const info = await describeEngine(engine)
    const others = openOtherEngines()
    if (others.length > 0) await requireSwarm(engine, others)
    await removeLeftovers(engine, request)
    const members = [...listMembersWithSpare(request), ...(request.system.helpers ?? [])]
    const images = await prepareImages(engine, request, members)
    await settleAll(others.map((other) => copyImages(engine, other, images.all!, request.progress)))
    request.signal.throwIfAborted()
    try {
      for (const one of [engine, ...others.map((other) => other.engine)])
        await requireFreeSubnets(one, images.agent.name, members, request)
      return await startContainers(engine, info, images, request, others)
    } catch (error) {
      await removeRun(engine, request.runId).catch((second) => {
        request.progress(`warning: ${messageOf(second)}`)
      })
      throw error
    }
  },
  clean: async (options: CleanOptions) => {
    const engine = openEngine()
    return { ...(await cleanLeftovers(engine, options)), images: await removeOldImages(engine) }
  },
  /**
   * Checks the engine. Abilities can be tried only once the images exist.
   * @param building if given, builds them first
   */
  support: (building?: ProbeRequest['building']) => checkEngineSupport(openEngine(), building),
}

/** Removes what earlier runs left behind. A failure only prints a warning, so that this run can still start. */
export const removeLeftovers = async (
  engine: Engine,
  { progress }: Pick<ClusterRequest, 'progress'>,
): Promise<void> => {
  try {
    const { containers } = await cleanLeftovers(engine, { all: false })
    if (containers.length > 0) progress(`removed ${containers.length} containers that earlier runs left`)
    for (const id of await listKeptRuns(engine))
      progress(`the cluster of run ${id} is still kept; "schism clean" removes it`)
  } catch (error) {
    if (!(error instanceof EnvironmentError)) throw error
    progress(`warning: ${error.message}`)
  }
}

export const removeRun = (engine: Engine, runId: string) =>
  (openOtherEngines().length > 0 ? removeOnAllHosts : removeLabelled)(
    engine,
    (labels) => labels[labelKeys.run] === runId,
  )

/** Starts a cluster from images that the engine has. After a failure, the caller removes what was created. */
const startContainers = async (
  engine: Engine,
  info: EngineInfo,
  images: RunImages,
  asked: ClusterRequest,
  others: readonly OtherEngine[],
): Promise<RunningCluster> => {
  const request = withSdkOutput(asked)
  const { runId, signal } = request
  const labels = createRunLabels(runId)
  const { helpers = [] } = request.system
  const members = [...listMembersWithSpare(request), ...helpers]
  const isOverlay = others.length > 0
  const subnet = await createRunNetwork(engine, {
    // Shorten the name of an overlay network, because Swarm allows only 63 characters.
    name: `schism-${isOverlay ? runId.slice(-56).replaceAll('.', '-') : runId}`,
    members,
    labels,
    request,
    isOverlay,
  })
  signal.throwIfAborted()
  const versionOf = readVersions(request.system, members, request.version)
  const peers = members.map((member, n) => ({
    ...member,
    address: subnet.addresses(n).ipv4,
    version: versionOf(member.name),
  }))
  const storage = chooseStorage(request.needs ?? {})
  const engines = [engine, ...others.map((other) => other.engine)]
  const findHostIndex = (name: string): number => members.findIndex((one) => one.name === name) % engines.length
  const starting = engines.map((one, nth) => {
    const there = listMembersWithSpare(request).filter(({ name }) => findHostIndex(name) === nth)
    return { engine: one, agent: startCheckedAgent(one, images.agent.name, there, request) }
  })
  const hostOf = (name: string) => starting[findHostIndex(name)]!
  const [hosts, all] = await settleAll([
    settleAll(starting.map(async (host) => ({ ...host, agent: await host.agent }))),
    settleAll(startNodes(request, { peers, subnet, images, labels, hostOf, storage })),
  ] as const)
  const clients = await connectClients(hosts[0]!, all, subnet, request).catch((error: unknown) => {
    for (const { agent } of hosts) agent.close()
    throw error
  })
  const count = all.length - helpers.length
  const hostNames = ['this machine', ...others.map(({ address }) => address)]
  const placements = members.map(({ name }) => `${name} on ${hostNames[findHostIndex(name)]}`)
  return assembleRunningCluster({
    hosts,
    images,
    request,
    ...clients,
    nodes: all.slice(0, count),
    helpers: all.slice(count),
    peers: peers.slice(0, count).map(toClusterNode),
    helperPeers: peers.slice(count).map(toClusterNode),
    facts: {
      ...collectFacts(info, [...new Set(members.map(images.of))], subnet),
      ...(clients.tunnel && { clients: 'through a tunnel' }),
      ...(isOverlay && { hosts: placements.join(', ') }),
    },
    remove: () => removeRun(engine, runId),
    markAsKept: () => markAsKept(engine, runId),
  })
}

/**
 * Connects clients to the nodes, directly if possible and otherwise through a tunnel.
 * @param first the first node's host
 */
const connectClients = async (
  first: { readonly engine: Engine; readonly agent: Agent },
  nodes: readonly DockerNode[],
  subnet: Subnet,
  { runId, signal, progress }: ClusterRequest,
): Promise<{ readonly host: Addresses; readonly tunnel?: OpenTunnel }> => {
  signal.throwIfAborted()
  const { networkPid: pid, addresses, helperImage: image, labels } = nodes[0]!
  if (await isRoutable(first.agent, { pid, addresses }, subnet.host.ipv4)) return { host: subnet.host }
  progress(`clients connect through a tunnel to the engine at ${engineAddress()}`)
  const all = nodes.flatMap((node) => listIpAddresses(node.addresses))
  const started = await startTunnel(first.engine, {
    name: containerName(runId, RELAY_NAME),
    image,
    labels,
    network: subnet.name,
    listAddresses: () => all,
  })
  if (started.addresses !== undefined) {
    await warnIfSlow(started.tunnel, progress)
    return { host: started.addresses, tunnel: started.tunnel }
  }
  started.tunnel.close()
  throw new EnvironmentError(`the engine gave the tunnel's relay no address in ${subnet.ipv4}`)
}

const warnIfSlow = async (tunnel: OpenTunnel, progress: ClusterRequest['progress']) => {
  const sentMs = monotonicMs()
  await tunnel.ping()
  const ms = Math.round(monotonicMs() - sentMs)
  if (ms >= SLOW_ROUND_TRIP_MS)
    progress(`warning: a round trip through the tunnel takes ${ms} ms, so clients may time out`)
}

const markAsKept = (engine: Engine, runId: string) =>
  callEngine('mark the cluster as kept', () =>
    engine.createVolume({
      Name: `schism-${runId}.kept`,
      Labels: { ...createRunLabels(runId), [labelKeys.kept]: 'yes' },
    }),
  )

/** Lists the run's nodes: the initial members, followed by a spare node if a fault may add one. */
export const listMembersWithSpare = (request: ClusterRequest): readonly Member[] => [
  ...request.system.members(request.nodes),
  ...listSpareMembers(request),
]

/** Starts the agent of one host, and checks that the host can inject the run's faults. Nodes start only after that. */
const startCheckedAgent = async (
  engine: Engine,
  image: string,
  members: readonly Member[],
  request: ClusterRequest,
): Promise<Agent> => {
  const { runId, system, needs = {} } = request
  const labels = createRunLabels(runId)
  const storage = chooseStorage(needs)
  const volumes = new Map(members.map(({ name }) => [name, containerName(runId, name)]))
  const agent = await startAgent(engine, {
    name: containerName(runId, 'agent'),
    image,
    labels: storage === 'own' ? { ...labels, [labelKeys.disks]: image } : labels,
    storage: describeAgentStorage(storage, volumes, labels),
  })
  try {
    await requireAbilities(needs, { engine, agent, system })
  } catch (error) {
    agent.close()
    throw error
  }
  return agent
}

const collectFacts = (
  info: EngineInfo,
  images: readonly PreparedImage[],
  subnet: Subnet,
): Readonly<Record<string, string>> => ({
  engine: `${info.product.toLowerCase()} ${info.version}`,
  'engine api': info.api,
  kernel: info.kernel,
  processor: info.processor,
  system: info.system,
  storage: info.storage,
  cgroup: info.cgroup,
  image: images.map(({ name }) => name).join(', '),
  'image digest': images.map(({ id }) => id).join(', '),
  subnet: subnet.ipv4,
  ...(subnet.ipv6 === undefined ? {} : { 'subnet ipv6': subnet.ipv6 }),
})
