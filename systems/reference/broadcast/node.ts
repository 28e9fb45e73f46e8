/**
 * A node of an ISIS-style broadcast service. It offers one channel for each guarantee that a broadcast can give, and a
 * client chooses one by name. Each channel is a stack of layers: perfect links, dissemination to all nodes, and an order
 * (Hadzilacos and Toueg 1994; Cachin, Guerraoui and Rodrigues 2011, chapter 3).
 */
import type { Json, Message, Program, World } from '../../../harness/index.ts'
import { AtMostOnce } from '../shared/connection.ts'
import { refuse, reply } from '../shared/replies.ts'
import { uniqueName } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import { CausalOrder } from './causal.ts'
import { Channel } from './channel.ts'
import { Disk } from './disk.ts'
import {
  BestEffort,
  type Dissemination,
  type DisseminationOptions,
  Eager,
  Lazy,
} from './dissemination.ts'
import { Gossip } from './gossip.ts'
import { Heartbeats } from './heartbeats.ts'
import { Joining } from './joining.ts'
import { Links } from './links.ts'
import { FifoOrder, NoOrder, type Order } from './order.ts'
import { Stability } from './stability.ts'
import { TotalOrder } from './total.ts'

/** How items reach all nodes, except in the channel `best-effort`. */
export const disseminations: Readonly<
  Record<string, new (options: DisseminationOptions) => Dissemination>
> = { eager: Eager, lazy: Lazy, gossip: Gossip }

const guarantees = ['best-effort', 'reliable', 'fifo', 'causal', 'total'] as const
type Guarantee = (typeof guarantees)[number]

const INCARNATION = 'incarnation'
/** Set when the node has all items that the others had when its incarnation began. */
const JOINED = 'joined'

export interface NodeOptions {
  readonly bug: Bug | 'none'
  /** One of `disseminations`. */
  readonly spread: string
}

export class BroadcastNode implements Program {
  private readonly disk: Disk
  private readonly links: Links
  private readonly stability: Stability
  private readonly heartbeats: Heartbeats
  private readonly channels: ReadonlyMap<string, Channel>
  private readonly joining: Joining
  private readonly atMostOnce: AtMostOnce
  private readonly incarnation: string
  private isMember = false

  constructor(
    private readonly world: World,
    private readonly options: NodeOptions,
  ) {
    const { storage } = world
    this.disk = new Disk(storage)
    this.incarnation = (storage.get(INCARNATION) as string | undefined) ?? uniqueName(world)
    this.links = new Links(world, options.bug, ({ channel, item }, from, then) =>
      this.channels.get(channel)!.receive(item, from, then),
    )
    this.stability = new Stability(world, (channel, name) =>
      this.channels.get(channel)!.isFinished(name),
    )
    this.heartbeats = new Heartbeats(world)
    this.channels = new Map(guarantees.map((name) => [name, this.openChannel(name)]))
    this.joining = new Joining({
      world,
      disk: this.disk,
      channels: [...this.channels.values()],
      incarnation: this.incarnation,
      onJoined: () => this.disk.put(JOINED, true, () => this.start()),
    })
    this.atMostOnce = new AtMostOnce(world, uniqueName(world))
    for (const channel of this.channels.values()) channel.readLog()
    this.disk.put(INCARNATION, this.incarnation, () => {
      if (storage.get(JOINED) === true) this.start()
      else this.joining.start()
    })
  }

  receive(message: Message): void {
    const { src, body } = message
    const { type } = body
    if (type === 'packets' || type === 'acknowledge') this.links.receive(message)
    else if (type === 'digest' || type === 'rumour')
      this.channels.get(body.channel as string)!.dissemination.receive?.(src, body)
    else if (type === 'delivered' || type === 'is_delivered') this.stability.receive(message)
    else if (type === 'heartbeat') this.heartbeats.receive(src)
    else if (type === 'join') this.joining.receiveJoin(message)
    else if (type === 'welcome') this.joining.receiveWelcome(message)
    else if (type === 'status')
      reply(this.world, message, { type: 'status_ok', member: this.isMember })
    else if (this.atMostOnce.admits(message, this.isMember)) this.serve(message)
  }

  private start(): void {
    this.isMember = true
    for (const channel of this.channels.values()) channel.start()
    this.world.log('is a member')
  }

  private serve(message: Message): void {
    const { world } = this
    const { type, channel: name, message: text } = message.body
    const channel = this.channels.get(String(name))
    if (channel === undefined) refuse(world, message, 'not-supported', `unknown channel ${name}`)
    else if (type === 'read')
      reply(world, message, { type: 'read_ok', messages: [...channel.delivered] })
    else
      channel.broadcast(text as Json, name === 'best-effort' ? 'safe' : 'stable', (after) =>
        reply(world, message, { type: 'broadcast_ok', after }),
      )
  }

  private openChannel(name: Guarantee): Channel {
    const { world, incarnation, disk, stability, links, heartbeats } = this
    const { bug, spread } = this.options
    const Layer = name === 'best-effort' ? BestEffort : disseminations[spread]!
    const shared = { bug, incarnation }
    return new Channel({
      ...shared,
      name,
      self: world.self,
      disk,
      stability,
      order: (channel) => this.createOrder(name, channel),
      dissemination: (channel) =>
        new Layer({
          ...shared,
          world,
          links,
          heartbeats,
          channel: name,
          items: () => channel.items,
          receive: (item, from) => channel.receive(item, from, () => {}),
        }),
    })
  }

  private createOrder(name: Guarantee, channel: Channel): Order {
    const { world, incarnation, stability } = this
    const { bug } = this.options
    const deliver = channel.deliver.bind(channel)
    if (name === 'fifo') return new FifoOrder(incarnation, deliver)
    if (name === 'causal') return new CausalOrder({ incarnation, bug, deliver })
    if (name !== 'total') return new NoOrder(deliver)
    return new TotalOrder({
      world,
      incarnation,
      bug,
      deliver,
      broadcastWord: (word) => channel.broadcastWord(word),
      whenStable: (item, then) => stability.whenStable(name, item, then),
      finish: (word) => channel.finish(word),
    })
  }
}
