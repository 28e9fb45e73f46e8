/**
 * One cluster across several hosts. `SCHISM_ENGINES` names the Docker engines of the other hosts, which must be in a Swarm that
 * this machine's engine manages. The nodes are spread over all engines and joined by an overlay network. Each host has its own
 * agent, which applies the faults of its nodes.
 */
import { randomBytes } from 'node:crypto'
import { EnvironmentError, messageOf, UsageError } from '../../errors.ts'
import type { Agent } from './agent.ts'
import { imageId } from './base-image.ts'
import type { PreparedImage } from './build.ts'
import { ownController } from './controller.ts'
import { attempt, type Engine, openEngine } from './engine.ts'
import type { Labels } from './labels.ts'
import type { Addresses, Subnet } from './subnet.ts'

export interface OtherEngine {
  readonly address: string
  readonly engine: Engine
}

/** Clients of the engines in `SCHISM_ENGINES`. They connect at the first call. @throws UsageError for a wrong address */
export const openOtherEngines = (): readonly OtherEngine[] =>
  (process.env.SCHISM_ENGINES ?? '')
    .split(',')
    .filter(Boolean)
    .map((address) => {
      const [, socketPath, host, port] =
        /^(?:unix:\/\/(\/.+)|tcp:\/\/(.+):(\d+))$/.exec(address) ?? []
      if ((socketPath ?? host) === undefined)
        throw new UsageError(`SCHISM_ENGINES: ${address}: expected unix:///PATH or tcp://HOST:PORT`)
      return { address, engine: openEngine(socketPath ? { socketPath } : { host, port }) }
    })

interface SwarmInfo {
  readonly Swarm: { readonly NodeID: string; readonly ControlAvailable: boolean }
}

/** @throws EnvironmentError unless this machine's engine manages a Swarm with all the others */
export const requireSwarm = async (own: Engine, others: readonly OtherEngine[]): Promise<void> => {
  const { Swarm } = await attempt('ask for the Swarm', () => own.info() as Promise<SwarmInfo>)
  if (!Swarm.ControlAvailable)
    throw new EnvironmentError(
      'SCHISM_ENGINES: the engine of this machine does not manage a Swarm: run "docker swarm init" here',
    )
  const members = await attempt('list the nodes of the Swarm', () => own.listNodes())
  const seen = new Set([Swarm.NodeID])
  for (const { address, engine } of others) {
    const info = await (engine.info() as Promise<SwarmInfo>).catch((error: unknown) => {
      throw new EnvironmentError(
        `SCHISM_ENGINES: no engine answers at ${address}: ${messageOf(error)}`,
      )
    })
    const id = info.Swarm.NodeID
    if (seen.has(id))
      throw new UsageError(
        `SCHISM_ENGINES: ${address} is named twice, or is this machine's own engine`,
      )
    seen.add(id)
    if (members.every(({ ID }) => ID !== id))
      throw new EnvironmentError(
        `SCHISM_ENGINES: ${address} is not in this machine's Swarm: "docker swarm join-token worker" prints the command for it`,
      )
  }
}

/** Copies the images that another engine lacks, so that all nodes run the same bytes. */
export const copyImages = async (
  own: Engine,
  { address, engine }: OtherEngine,
  images: readonly PreparedImage[],
  progress: (line: string) => void,
): Promise<void> => {
  for (const { name, id } of new Set(images)) {
    if ((await imageId(engine, name)) === id) continue
    progress(`image ${name}: copying it to ${address}`)
    await attempt(`copy ${name} to ${address}`, async () => {
      const answer = await engine.loadImage(await own.getImage(name).get())
      await new Promise((resolve, reject) =>
        engine.modem.followProgress(answer, (error, lines) => {
          const failure = error ?? lines.find((line) => line.error)?.error
          return failure ? reject(failure) : resolve(lines)
        }),
      )
    })
  }
}

/** The member of the overlay network through which clients reach the nodes. */
export const GATEWAY = 'schism-gateway'

export interface GatewayRequest {
  readonly name: string
  readonly image: string
  readonly labels: Labels
  readonly subnet: Subnet
  readonly addresses: Addresses
}

/** An overlay network has 50 bytes less than Ethernet, for the headers of VXLAN. */
const MTU = 1450

/**
 * Lets this machine reach an overlay network, in which no host has an address. A container in the network forwards the packets of
 * a virtual cable to this machine. The cable and its route disappear with the container.
 */
export const startGateway = async (
  engine: Engine,
  agent: Agent,
  { name, image, labels, subnet, addresses: { ipv4 } }: GatewayRequest,
): Promise<void> => {
  // In a container, this process' id would name another process of the host.
  if (
    !ownController().startsWith(`${process.pid}:${(await agent.observe(process.pid))?.startTime}:`)
  )
    throw new EnvironmentError(
      'SCHISM_ENGINES: schism must run on the host of its engine, and not in a container',
    )
  const pid = await attempt('start the gateway to the overlay network', async () => {
    const container = await engine.createContainer({
      ...{ name, Image: image, Cmd: ['sleep', 'infinity'], Labels: { ...labels } },
      HostConfig: {
        ...{ Init: true, CapDrop: ['ALL'], NetworkMode: subnet.name },
        Sysctls: { 'net.ipv4.ip_forward': '1' },
      },
      NetworkingConfig: {
        EndpointsConfig: { [subnet.name]: { IPAMConfig: { IPv4Address: ipv4 } } },
      },
    })
    await container.start()
    return (await container.inspect()).State.Pid
  })
  const cable = `schism${randomBytes(4).toString('hex')}`
  const own = `${subnet.host.ipv4}/32`
  const batch = (at: number, ...lines: readonly string[]) =>
    agent.runIn(at, ['ip', '-batch', '-'], lines.join('\n'))
  await batch(
    pid,
    `link add clients mtu ${MTU} type veth peer name ${cable} mtu ${MTU} netns ${process.pid}`,
    'link set clients up',
    `route add ${own} dev clients`,
  )
  const rule = 'chain out { type nat hook postrouting priority 100; iifname clients masquerade; }'
  await agent.runIn(pid, ['nft', '-f', '-'], `table ip schism {\n${rule}\n}\n`)
  await batch(
    process.pid,
    `address add ${own} dev ${cable}`,
    `link set ${cable} up`,
    `route add ${subnet.ipv4} via ${ipv4} dev ${cable} onlink`,
  )
}
