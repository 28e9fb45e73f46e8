/**
 * Finds out when an item of this node is stable: a majority has delivered it, so it survives the loss of a minority of
 * the disks (Cachin et al., section 3.4: uniform reliable broadcast). A node that delivers an item tells its sender,
 * and the sender asks again while it waits.
 */
import type { Message, World } from '../../../harness/index.ts'
import { peersOf } from '../shared/world.ts'
import { type BroadcastItem, getIncarnationNode, getItemId } from './item.ts'

const RETRY_MS = 100

interface Waiting {
  readonly channel: string
  readonly name: string
  readonly deliveredBy: Set<string>
  readonly then: () => void
}

export class StabilityTracker {
  private readonly waiting = new Map<string, Waiting>()
  private isAsking = false

  constructor(
    private readonly world: World,
    private readonly isDelivered: (channel: string, name: string) => boolean,
  ) {}

  /** Calls back when a majority has delivered an item of this node. */
  whenStable(channel: string, item: BroadcastItem, then: () => void): void {
    const name = getItemId(item)
    this.waiting.set(`${channel}/${name}`, { channel, name, deliveredBy: new Set(), then })
    if (!this.isAsking) this.askLater()
  }

  noteDelivered(channel: string, item: BroadcastItem): void {
    const names = [getItemId(item)]
    const sender = getIncarnationNode(item.incarnation)
    if (sender === this.world.self) this.count(sender, channel, names)
    else this.world.send(sender, { type: 'delivered', channel, names })
  }

  /** Handles a delivery notice (`delivered`) or a request for one (`is_delivered`). */
  receive({ src, body }: Message): void {
    const channel = body.channel as string
    const names = body.names as readonly string[]
    if (body.type === 'delivered') {
      this.count(src, channel, names)
      return
    }
    const delivered = names.filter((name) => this.isDelivered(channel, name))
    if (delivered.length > 0) this.world.send(src, { type: 'delivered', channel, names: delivered })
  }

  private count(node: string, channel: string, names: readonly string[]): void {
    for (const name of names) {
      const key = `${channel}/${name}`
      const waiting = this.waiting.get(key)
      if (waiting === undefined) continue
      waiting.deliveredBy.add(node)
      if (waiting.deliveredBy.size <= this.world.nodes.length / 2) continue
      this.waiting.delete(key)
      waiting.then()
    }
  }

  private askLater(): void {
    this.isAsking = true
    this.world.after(RETRY_MS, () => {
      this.isAsking = false
      if (this.waiting.size === 0) return
      for (const [channel, waiting] of Map.groupBy(this.waiting.values(), ({ channel }) => channel)) {
        const names = waiting.map(({ name }) => name)
        const own = names.filter((name) => this.isDelivered(channel, name))
        this.count(this.world.self, channel, own)
        for (const node of peersOf(this.world)) this.world.send(node, { type: 'is_delivered', channel, names })
      }
      this.askLater()
    })
  }
}
