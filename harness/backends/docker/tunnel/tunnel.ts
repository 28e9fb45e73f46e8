/**
 * Lets clients reach containers whose addresses this machine cannot route to: those of Docker Desktop, Colima, a
 * rootless engine or another host. A relay runs in a container on the cluster's network, and the engine's API carries
 * its input and output:
 *
 *   driver → redirect.ts → proxy.ts → multiplexer.ts → engine → relay.pl → node
 *
 * Nodes see the relay as their client, so faults on the links of clients apply to its connections. Operations are timed
 * in the controller, so their recorded intervals include the tunnel's delay and always contain the real ones.
 */
import { EnvironmentError } from '../../../base/errors.ts'
import type { Tunnel } from '../../../plugin/cluster.ts'
import type { Endpoint } from '../../../plugin/members.ts'
import type { TunnelRoute } from '../../cluster.ts'
import type { Channel } from '../../shared/agent/agent.ts'
import { buildProgramCommand } from '../../shared/agent/programs.ts'
import { callEngine, type Engine } from '../../shared/engine/engine.ts'
import type { Labels } from '../../shared/engine/labels.ts'
import { openChannel } from '../channel.ts'
import type { Addresses } from '../subnet.ts'
import { PortForward } from './forward.ts'
import { LOOPBACK } from './loopback.ts'
import { Multiplexer, WINDOW_BYTES } from './multiplexer.ts'
import { startProxy, type TunnelProxy } from './proxy.ts'
import { redirectSockets } from './redirect.ts'

/** Part of the name of the relay's container. Plain `relay` could collide with a service in a compose file. */
export const RELAY_NAME = 'schism-relay'

export interface TunnelRequest {
  /** The name of the relay's container. */
  readonly name: string
  /** The agent's image. */
  readonly image: string
  readonly labels: Labels
  /** The network that the relay joins, or `host`. The engine gives it a free address there. */
  readonly network: string
  /** The current addresses of the nodes. The tunnel connects to no others. */
  readonly listAddresses: () => readonly string[]
}

/**
 * Starts the relay, and redirects this process's connections to it. The container has the run's labels, so it is
 * removed with the run.
 * @returns the tunnel, and the source addresses that nodes see for clients (undefined in the `host` network)
 */
export const startTunnel = async (engine: Engine, request: TunnelRequest) => {
  const { name, image, labels, network, listAddresses } = request
  const { NetworkSettings } = await callEngine('start the relay of the tunnel', async () => {
    const container = await engine.createContainer({
      name,
      Image: image,
      Cmd: ['sleep', 'infinity'],
      Labels: { ...labels },
      HostConfig: {
        Init: true,
        CapDrop: ['ALL'],
        NetworkMode: network,
        LogConfig: { Type: 'none', Config: {} },
      },
    })
    await container.start()
    return container.inspect()
  })
  const { IPAddress: ipv4, GlobalIPv6Address: ipv6 } = NetworkSettings.Networks?.[network] ?? {}
  const addresses: Addresses | undefined = ipv4 ? { ipv4, ipv6: ipv6 || undefined } : undefined
  const tunnel = new OpenTunnel(listAddresses)
  await tunnel.open((events) => openChannel(engine, name, relayCommand(), events))
  return { tunnel, addresses }
}

export const relayCommand = () => buildProgramCommand('docker/tunnel/relay.pl', [WINDOW_BYTES])

export class OpenTunnel implements Tunnel {
  private readonly multiplexer = new Multiplexer((bytes) => this.channel?.write(bytes))
  private readonly forwards = new Map<string, Promise<PortForward>>()
  private readonly ended = new AbortController()
  private channel: Channel | undefined
  private server: TunnelProxy | undefined
  private endRedirection = (): void => {}
  private isClosed = false

  constructor(private readonly listAddresses: () => readonly string[]) {}

  /**
   * Starts the relay and the local proxy.
   * @param startRelay runs `relayCommand`
   * @throws EnvironmentError if the relay does not answer
   */
  async open(startRelay: (events: Parameters<typeof openChannel>[3]) => Promise<Channel>) {
    const { multiplexer, listAddresses } = this
    let errorOutput = ''
    this.channel = await startRelay({
      onOutput: (bytes) => multiplexer.read(bytes),
      onErrorOutput: (text) => {
        errorOutput = `: ${text.trim()}`
      },
      onEnd: () => {
        if (!this.isClosed) this.ended.abort(new EnvironmentError(`the tunnel through the engine broke${errorOutput}`))
        multiplexer.close()
      },
    })
    await this.ping()
    this.server = await startProxy({ multiplexer, listAddresses })
    this.endRedirection = redirectSockets({
      ...this.route,
      get addresses() {
        return listAddresses()
      },
    })
  }

  /** Aborts if the tunnel ends before `close`. */
  get gone(): AbortSignal {
    return this.ended.signal
  }

  get proxy(): string {
    return `socks5://${LOOPBACK}:${this.route.proxyPort}`
  }

  /** The route that lets another process use this tunnel, through `redirectSockets`. */
  get route(): TunnelRoute {
    const { proxyPort, dataPort } = this.server!
    return { proxyPort, dataPort, addresses: this.listAddresses() }
  }

  async forward(target: Endpoint): Promise<Endpoint> {
    if (this.isClosed || !this.listAddresses().includes(target.host))
      throw new EnvironmentError(`the tunnel does not lead to ${target.host}`)
    const key = `${target.host} ${target.port}`
    return (await this.forwards.getOrInsertComputed(key, () => PortForward.start(this.multiplexer, target))).local
  }

  /**
   * Runs `work`, which stops the servers at these addresses. Their forwarded ports start to refuse connections first.
   */
  async whileEnding<T>(addresses: readonly string[], work: () => Promise<T>): Promise<T> {
    const releases = (await Promise.all(this.forwards.values()))
      .filter(({ target }) => addresses.includes(target.host))
      .map((forward) => forward.hold())
    try {
      return await work()
    } finally {
      for (const release of releases) release()
    }
  }

  /** Sends a UDP packet to each target from the relay, and waits until the relay has sent them all. */
  async sendDatagrams(targets: readonly Endpoint[]): Promise<void> {
    for (const target of targets) this.multiplexer.sendDatagram(target)
    await this.ping()
  }

  /** One round trip to the relay. @throws EnvironmentError when the tunnel has ended */
  async ping(): Promise<void> {
    if (await this.multiplexer.ping()) return
    throw this.gone.reason ?? new EnvironmentError('the tunnel is closed')
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.endRedirection()
    this.server?.close()
    this.multiplexer.close()
    this.channel?.close()
    for (const forward of this.forwards.values())
      forward.then(
        (started) => started.close(),
        () => {},
      )
  }
}
