/**
 * The master of a chain (van Renesse and Schneider, "Chain Replication for Supporting High Throughput and
 * Availability", OSDI 2004, section 3): removes failed servers from the chain and adds others behind the tail. The
 * paper replicates its master; this one is a single node that keeps its decisions on disk.
 */
import type { Message, Program, World } from '../../../harness/index.ts'
import { FailureDetector } from '../shared/failure-detector.ts'
import { reply } from '../shared/replies.ts'
import { type Configuration, PING_MS, type Ping } from './messages.ts'

/** A server counts as failed after this many ticks without a ping. */
const FAILED_TICKS = 4

export class Master implements Program {
  private configuration: Configuration = { epoch: 0, chain: [], joiner: null }
  /** The last durable configuration. Only this one is announced to servers. */
  private announced: Configuration | undefined
  private readonly detector: FailureDetector
  /** Servers that have no copy of the data, because they are new or have lost their disk. */
  private readonly empty = new Set<string>()

  constructor(
    private readonly world: World,
    private readonly servers: readonly string[],
  ) {
    this.detector = new FailureDetector(servers, FAILED_TICKS)
    const stored = world.storage.get('configuration') as Configuration | undefined
    this.configuration = stored ?? this.configuration
    world.storage.sync(() => {
      if (stored !== undefined) this.announce(stored)
      this.tick()
    })
  }

  receive(message: Message): void {
    const { body, src } = message
    if (body.type === 'ping') this.receivePing(src, body as unknown as Ping)
    else if (body.type === 'status') reply(this.world, message, { type: 'status_ok', leads: false })
  }

  private receivePing(server: string, { since, run, question }: Ping): void {
    this.detector.heartbeat(server)
    if (since === 0) this.empty.add(server)
    else this.empty.delete(server)
    const { epoch, chain, joiner } = this.configuration
    if (server === joiner && since === epoch) this.decide([...chain, joiner], null)
    this.sendConfiguration(server, { run, question })
  }

  private tick(): void {
    this.detector.tick()
    this.reconfigure()
    this.world.after(PING_MS, () => this.tick())
  }

  private reconfigure(): void {
    const { epoch, chain, joiner } = this.configuration
    const alive = chain.filter((name) => this.detector.isAlive(name) && !this.empty.has(name))
    // No live server is known to have every acknowledged update, so wait for one to return.
    if (alive.length === 0 && chain.length > 0) return
    const isJoining = joiner !== null && this.detector.isAlive(joiner)
    const others = this.detector.alive().filter((name) => !chain.includes(name))
    const next = isJoining ? joiner : (others.find((name) => name !== joiner) ?? null)
    if (epoch > 0 && alive.length === chain.length && next === joiner) return
    if (alive.length + (next === null ? 0 : 1) > 0) this.decide(alive, next)
  }

  private decide(chain: readonly string[], joiner: string | null): void {
    const configuration = { epoch: this.configuration.epoch + 1, chain, joiner }
    this.configuration = configuration
    this.world.storage.put('configuration', configuration)
    this.world.storage.sync(() => this.announce(configuration))
  }

  private announce(configuration: Configuration): void {
    // Ignore a configuration that is older than the announced one, because disk syncs can complete out of order.
    if (this.announced !== undefined && this.announced.epoch > configuration.epoch) return
    this.announced = configuration
    for (const server of this.servers) this.sendConfiguration(server)
  }

  private sendConfiguration(server: string, asked?: Pick<Ping, 'run' | 'question'>): void {
    const { announced: configuration } = this
    if (configuration === undefined) return
    // While a newer configuration is being written, do not confirm that a server is still in the chain.
    const isCurrent = configuration.epoch === this.configuration.epoch
    const body = { type: 'configuration', configuration, ...(isCurrent ? asked : {}) }
    this.world.send(server, body)
  }
}
