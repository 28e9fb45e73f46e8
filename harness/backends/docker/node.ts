/**
 * A node is two containers. The holder sleeps and owns the network namespace, so addresses and rules survive a kill and
 * a restart of the node. The other one joins that namespace and runs the tested image, unmodified.
 */

import type { Container, ContainerCreateOptions, HostConfig, MountConfig } from 'dockerode'
import { pack } from 'tar-stream'
import { settleAll } from '../../base/promises.ts'
import type { ContainerSettings, NodeSpec, OwnedText } from '../../plugin/container.ts'
import type { Peer } from '../../plugin/members.ts'
import { renderRedirectScript } from '../shared/agent/nft.ts'
import { callEngine, describeEngine, type Engine } from '../shared/engine/engine.ts'
import { type Labels, labelKeys } from '../shared/engine/labels.ts'
import { findStartCheck, type HealthCheck, type Lifecycle } from '../shared/lifecycle.ts'
import { chooseRestartPolicy, type RestartPolicy } from '../shared/restarts.ts'
import type { Lifetime } from '../shared/supervision.ts'
import type { Agent } from './agent.ts'
import { mountOptions, prepareVolume, type Storage, type VolumeOptions } from './disks/storage.ts'
import { createWithVolumes, isPodman } from './podman.ts'
import type { Addresses, Subnet } from './subnet.ts'
import type { Uploads } from './uploads.ts'

/** The engine keeps the last 32 to 64 MB of a log, so that a node cannot fill the disk or our memory with it. */
const logRotation = { 'max-size': '32m', 'max-file': '2' }

/**
 * Translates a node's settings for the engine. Network settings are left out, because they belong to its holder
 * container.
 */
const hostSettings = (settings: ContainerSettings): HostConfig => {
  const { limits = [], sharedMemoryBytes, memoryFolders = {} } = settings
  const { capabilities = [], withoutCapabilities = [], groups = [] } = settings
  return {
    CapAdd: [...capabilities],
    CapDrop: [...withoutCapabilities],
    GroupAdd: [...groups],
    Ulimits: limits.map(({ name, soft, hard }) => ({ Name: name, Soft: soft, Hard: hard })),
    ...(sharedMemoryBytes === undefined ? {} : { ShmSize: sharedMemoryBytes }),
    Tmpfs: { ...memoryFolders },
    ...(settings.init === undefined ? {} : { Init: true }),
    ReadonlyRootfs: settings.readOnly === true,
  }
}

const networkSettings = async (engine: Engine, request: NodeRequest): Promise<HostConfig> => {
  const { hosts = [], sysctls = {} } = request.spec.settings ?? {}
  const { product, isRootless } = await describeEngine(engine)
  // Allow ping sockets, which the agent uses to measure links. Only rootful Docker allows them by default.
  const ping = product === 'Podman' || isRootless ? { 'net.ipv4.ping_group_range': '0 0' } : {}
  return {
    ExtraHosts: [...hosts, ...(product === 'Podman' ? listHosts(request) : [])],
    Sysctls: { ...ping, ...sysctls },
  }
}

export interface NodeRequest {
  readonly runId: string
  readonly peer: Peer
  readonly spec: NodeSpec
  readonly image: string
  readonly lifecycle: Lifecycle
  readonly agentImage: string
  readonly subnet: Subnet
  readonly addresses: Addresses
  readonly labels: Labels
  readonly agent: Promise<Agent>
  readonly storage: Storage
  readonly uploads: Uploads
  /** All containers of the run, with their addresses. */
  readonly peers: readonly Peer[]
}

export interface DockerNode {
  readonly name: string
  /** The engine on which this node runs. */
  readonly engine: Engine
  /** The node container's name. `containerId` is its full id, which changes when the node changes version. */
  readonly container: string
  containerId: string
  /** The names of the containers that ran earlier versions; they keep their logs. */
  readonly earlier: string[]
  readonly addresses: Addresses
  /** The names for which Docker's name server gives these addresses. */
  readonly hostNames?: readonly string[]
  /** The host pid of the holder, which owns the network namespace. */
  readonly networkPid: number
  /** Set if the user started the container. It then has no holder, and `networkPid` is its own first process. */
  readonly isAttached?: true
  /** The path of the node's data inside its container; undefined if the node has no volume. */
  readonly dataFolder: string | undefined
  readonly lifecycle: Lifecycle
  readonly startCheck?: HealthCheck | undefined
  readonly isSupervised: true | undefined
  /** The engine then sends its output without frames. */
  readonly hasTerminal?: boolean | undefined
  readonly restartPolicy?: RestartPolicy | undefined
  readonly lifetime?: Lifetime | undefined
  /**
   * When schism last restarted it during the first start. Errors that it logged earlier do not explain a later exit.
   */
  restartedAt?: Date
  /** The loop device of the data folder, if that is a file system of its own. */
  readonly device: string | undefined
  /** The image and labels for this node's helper containers. */
  readonly helperImage: string
  readonly labels: Labels
  /** Absent if schism did not create the container. */
  readonly uploads?: Uploads
}

/** The name of a node's container and of its volume. */
export const containerName = (runId: string, node: string): string => `schism-${runId}-${node}`

/** Creates a node without starting it. */
export const createNode = async (engine: Engine, request: NodeRequest): Promise<DockerNode> => {
  const { peer, addresses } = request
  const container = containerName(request.runId, peer.name)
  const holder = `${container}-net`
  const created = await createHolder(engine, holder, request)
  const [networkPid, prepared] = await settleAll([
    startHolder(created, peer.name),
    prepareNode(engine, container, holder, request),
  ] as const)
  const agent = await request.agent
  await removeDefaultRoutes(agent, networkPid)
  const { portRedirects = [], hostname = peer.name, aliases = [] } = request.spec.settings ?? {}
  if (portRedirects.length > 0)
    await agent.runIn(networkPid, ['nft', '-f', '-'], renderRedirectScript(portRedirects, addresses))
  return {
    name: peer.name,
    engine,
    container,
    earlier: [],
    ...prepared,
    addresses,
    hostNames: [peer.name, hostname, ...aliases],
    networkPid,
    dataFolder: request.spec.dataFolder,
    lifecycle: request.lifecycle,
    startCheck: findStartCheck(request.lifecycle, request.spec, peer.serves),
    isSupervised: request.spec.isSupervised,
    hasTerminal: request.spec.settings?.terminal,
    restartPolicy: chooseRestartPolicy(request.spec),
    lifetime: request.spec.settings,
    helperImage: request.agentImage,
    labels: request.labels,
    uploads: request.uploads,
  }
}

/** Removes the default routes, which older engines set even in internal networks: nothing may leave the machine. */
const removeDefaultRoutes = (agent: Agent, networkPid: number): Promise<string> =>
  agent.runIn(networkPid, ['sh', '-c', 'ip -4 route flush default && ip -6 route flush default'])

const startHolder = (holder: Container, node: string): Promise<number> =>
  callEngine(`start the holder of ${node}`, async () => {
    await holder.start()
    return (await holder.inspect()).State.Pid
  })

/**
 * Lists /etc/hosts entries for Podman. Its DNS server is optional, and shares the clients' address, which faults can
 * cut off. Podman also copies the host's /etc/hosts, where `n1` may be another machine; our entries take precedence.
 */
const listHosts = ({ peer, peers, spec }: NodeRequest): string[] => {
  const { hostname = peer.name } = spec.settings ?? {}
  const others = peers.filter(({ name }) => name !== hostname)
  return [`${hostname}:${peer.address}`, ...others.map(({ name, address }) => `${name}:${address}`)]
}

const createHolder = (engine: Engine, name: string, request: NodeRequest): Promise<Container> =>
  callEngine(`create the holder of ${request.peer.name}`, async () => {
    const { peer, subnet, addresses, labels } = request
    const { settings = {} } = request.spec
    const { hostname = peer.name, domain, aliases = [] } = settings
    return engine.createContainer({
      name,
      Image: request.agentImage,
      Cmd: ['sleep', 'infinity'],
      Hostname: hostname,
      ...(domain === undefined ? {} : { Domainname: domain }),
      Labels: { ...labels },
      HostConfig: {
        Init: true,
        CapDrop: ['ALL'],
        NetworkMode: subnet.name,
        LogConfig: { Type: 'none', Config: {} },
        ...(await networkSettings(engine, request)),
      },
      NetworkingConfig: {
        EndpointsConfig: {
          [subnet.name]: {
            Aliases: [peer.name, ...aliases],
            IPAMConfig: {
              IPv4Address: addresses.ipv4,
              ...(addresses.ipv6 === undefined ? {} : { IPv6Address: addresses.ipv6 }),
            },
          },
        },
      },
    })
  })

/** Creates the node's container while the holder is starting. The holder only has to run once the node starts. */
const prepareNode = async (
  engine: Engine,
  name: string,
  holder: string,
  request: NodeRequest,
): Promise<Pick<DockerNode, 'containerId' | 'device'>> => {
  const volume = await callEngine(`create ${request.peer.name}`, () =>
    prepareVolume(request.agent, request.storage, request.peer.name),
  )
  const containerId = await createContainer(engine, name, holder, request, volume)
  return { containerId, device: volume?.device }
}

export type ContainerRequest = Pick<
  NodeRequest,
  'runId' | 'peer' | 'spec' | 'image' | 'agentImage' | 'labels' | 'uploads'
>

/** Replaces the container of a stopped node, keeping its data and addresses. */
export const replaceContainer = async (node: DockerNode, request: ContainerRequest): Promise<void> => {
  const { name, engine, container, earlier, device } = node
  const old = `${container}-before-${earlier.length + 1}`
  await callEngine(`rename the container of ${name}`, () => engine.getContainer(container).rename({ name: old }))
  earlier.push(old)
  // The engine reuses the existing volume and ignores these options.
  const volume = device === undefined ? undefined : { type: 'ext4', device, o: mountOptions }
  node.containerId = await createContainer(engine, container, `${container}-net`, request, volume)
}

/** Creates a node's container without starting it. @returns its id */
const createContainer = (
  engine: Engine,
  name: string,
  ownHolder: string,
  { runId, peer, spec, image, agentImage, labels, uploads }: ContainerRequest,
  volume: VolumeOptions | undefined,
): Promise<string> =>
  callEngine(`create ${peer.name}`, async () => {
    const { dataFolder, settings = {} } = spec
    const { joins, emptyVolumes } = settings
    // An init container uses the network of its pod, and so does a sidecar.
    const holder = joins === undefined ? ownHolder : `${containerName(runId, joins)}-net`
    const local = await uploads.provide(spec)
    const isEmpty = emptyVolumes !== undefined
    const nodeLabels = { ...labels, [labelKeys.member]: peer.name }
    const container = await createWithVolumes(engine, {
      name,
      Image: image,
      ...chooseCommand(spec),
      Env: Object.entries(spec.env ?? {}).map(([key, value]) => `${key}=${value}`),
      ...(spec.user === undefined ? {} : { User: spec.user }),
      ...(settings.workingFolder === undefined ? {} : { WorkingDir: settings.workingFolder }),
      // The engine would otherwise keep running a check that the node has replaced.
      ...((settings.health || settings.ignoresImageHealth) && { Healthcheck: { Test: ['NONE'] } }),
      OpenStdin: settings.openInput === true,
      Tty: settings.terminal === true,
      Labels: { ...nodeLabels, ...(volume && { [labelKeys.disks]: agentImage }) },
      HostConfig: {
        ...hostSettings(settings),
        NetworkMode: `container:${holder}`,
        ...(joins && settings.inheritsMounts && { VolumesFrom: [containerName(runId, joins)] }),
        // On Podman, share the holder's host name explicitly. Docker shares it along with the network, and rejects this
        // setting.
        ...((await isPodman(engine)) && { UTSMode: `container:${holder}` }),
        Mounts: [
          ...(dataFolder === undefined
            ? []
            : [describeMount(name, dataFolder, { labels: nodeLabels, isEmpty, volume })]),
          ...(settings.volumes ?? []).map((shared) =>
            describeMount(
              containerName(runId, shared.isDataFolder ? shared.name : `volume-${shared.name}`),
              shared.to,
              { labels, isEmpty: isEmpty || shared.hidesImage === true },
            ),
          ),
          ...local.mounts,
        ],
        // Always log to JSON files, because the engine's default log driver may not support reading.
        LogConfig: { Type: 'json-file', Config: logRotation },
      },
    })
    if (spec.files !== undefined) await putFiles(container, spec.files, spec.user)
    await local.copyInto(container)
    return container.id
  })

/** Overrides the image's entry point, which would otherwise wrap `argv`, unless the settings say to keep it. */
const chooseCommand = ({ argv, settings }: NodeSpec): Pick<ContainerCreateOptions, 'Entrypoint' | 'Cmd'> => {
  if (settings?.entryPoint !== 'image') return { Entrypoint: [argv[0] ?? ''], Cmd: argv.slice(1) }
  return argv.length === 0 ? {} : { Cmd: [...argv] }
}

const describeMount = (
  source: string,
  folder: string,
  { labels, isEmpty, volume }: { labels: Labels; isEmpty: boolean; volume?: VolumeOptions | undefined },
): MountConfig[number] => ({
  Type: 'volume',
  Source: source,
  Target: folder,
  VolumeOptions: {
    NoCopy: isEmpty,
    Labels: { ...labels },
    DriverConfig: { Name: 'local', Options: { ...volume } },
  },
})

/** Writes files into a stopped node. @param files absolute path → text */
export const writeFiles = (
  { name, engine, container }: DockerNode,
  files: NonNullable<NodeSpec['files']>,
): Promise<void> => callEngine(`write into ${name}`, () => putFiles(engine.getContainer(container), files, undefined))

const putFiles = async (
  container: Container,
  files: NonNullable<NodeSpec['files']>,
  user: string | undefined,
): Promise<void> => {
  // Files cannot be assigned to a user by name here, so they are world-writable if the node sets its own user.
  const owned = { mode: user === undefined ? 0o644 : 0o666, uid: 0, gid: 0 }
  const texts = Object.entries(files).map(async ([to, text]) => ({
    ...owned,
    to,
    text: typeof text === 'string' ? text : await text(),
  }))
  await copyTextFiles(container, await Promise.all(texts))
}

/**
 * Copies text files into a container. The archive has no folder entries, which would overwrite the modes of existing
 * folders.
 */
export const copyTextFiles = async (container: Container, texts: readonly OwnedText[]): Promise<void> => {
  const archive = pack()
  for (const { to, text, ...owned } of texts) archive.entry({ name: to.replace(/^\/+/, ''), ...owned }, text)
  archive.finalize()
  await container.putArchive(archive as unknown as NodeJS.ReadableStream, { path: '/' })
}
