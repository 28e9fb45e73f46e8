/**
 * A node of an ISIS-style broadcast service. It offers one channel for each guarantee that a broadcast can give, and a
 * client chooses one by name. Each channel is a stack of layers: perfect links, dissemination to all nodes, and an
 * order (Hadzilacos and Toueg 1994; Cachin, Guerraoui and Rodrigues 2011, chapter 3).
 */
import type { Json, Message, Program, World } from '../../../harness/index.ts'
import { AtMostOnce } from '../shared/connection.ts'
import { refuse, reply } from '../shared/replies.ts'
import { uniqueName } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import { CausalOrder } from './causal.ts'
import { Channel } from './channel.ts'
import { GroupCommitDisk } from './disk.ts'
import {
  BestEffortBroadcast,
  type Dissemination,
  type DisseminationOptions,
  EagerBroadcast,
  LazyBroadcast,
} from './dissemination.ts'
import { Gossip } from './gossip.ts'
import { HeartbeatDetector } from './heartbeats.ts'
import { getItemId } from './item.ts'
import { JoinProtocol } from './joining.ts'
import { PerfectLinks } from './links.ts'
import { FifoOrder, NoOrder, type OrderLayer } from './order.ts'
import { StabilityTracker } from './stability.ts'
import { TotalOrder } from './total.ts'

/** The dissemination algorithms that the `spread` option selects from. The `best-effort` channel ignores the option. */
export const disseminations: Readonly<Record<string, new (options: DisseminationOptions) => Dissemination>> = {
  eager: EagerBroadcast,
  lazy: LazyBroadcast,
  gossip: Gossip,
}

const guarantees = ['best-effort', 'reliable', 'fifo', 'causal', 'total'] as const
type Guarantee = (typeof guarantees)[number]

const INCARNATION = 'incarnation'
/** The storage key of a flag that is set once the node has fetched all items from its peers and joined the cluster. */
const JOINED = 'joined'

export interface NodeOptions {
  readonly bug: Bug | 'none'
  /** The dissemination algorithm: `eager`, `lazy` or `gossip`. */
  readonly spread: string
}

export class BroadcastNode implements Program {
  private readonly disk: GroupCommitDisk
  private readonly links: PerfectLinks
  private readonly stability: StabilityTracker
  private readonly heartbeats: HeartbeatDetector
  private readonly channels: ReadonlyMap<string, Channel>
  private readonly joining: JoinProtocol
  private readonly atMostOnce: AtMostOnce
  private readonly incarnation: string
  private isMember = false

  constructor(
    private readonly world: World,
    private readonly options: NodeOptions,
  ) {
    const { storage } = world
    this.disk = new GroupCommitDisk(storage)
    this.incarnation = (storage.get(INCARNATION) as string | undefined) ?? uniqueName(world)
    this.links = new PerfectLinks(world, options.bug, ({ channel, item }, from, then) =>
      this.channels.get(channel)!.receive(item, from, then),
    )
    this.stability = new StabilityTracker(world, (channel, name) => this.channels.get(channel)!.isFinished(name))
    this.heartbeats = new HeartbeatDetector(world)
    this.channels = new Map(guarantees.map((name) => [name, this.openChannel(name)]))
    this.joining = new JoinProtocol({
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
    else if (type === 'status') reply(this.world, message, { type: 'status_ok', member: this.isMember })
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
    else if (type === 'read') reply(world, message, { type: 'read_ok', messages: [...channel.delivered] })
    else
      channel.broadcast(text as Json, name === 'best-effort' ? 'safe' : 'stable', (after) =>
        reply(world, message, { type: 'broadcast_ok', after }),
      )
  }

  private openChannel(name: Guarantee): Channel {
    const { world, incarnation, disk, stability, links, heartbeats } = this
    const { bug, spread } = this.options
    const Layer = name === 'best-effort' ? BestEffortBroadcast : disseminations[spread]!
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

  private createOrder(name: Guarantee, channel: Channel): OrderLayer {
    const { world, incarnation, stability } = this
    const { bug } = this.options
    const deliver: Channel['deliver'] = (item) => {
      world.assert.cluster.unique('all nodes deliver a message as it was sent', `${name}/${getItemId(item)}`, item)
      channel.deliver(item)
    }
    if (name === 'fifo') return new FifoOrder(incarnation, deliver)
    if (name === 'causal') return new CausalOrder({ incarnation, bug, deliver })
    if (name !== 'total') return new NoOrder(deliver)
    return new TotalOrder({
      world,
      incarnation,
      bug,
      deliver,
      broadcastControl: (control) => channel.broadcastControl(control),
      whenStable: (item, then) => stability.whenStable(name, item, then),
      finish: (control) => channel.finish(control),
    })
  }
}
