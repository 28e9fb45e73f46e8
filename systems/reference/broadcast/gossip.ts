/**
 * Gossip (Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", PODC 1987). Rumour mongering
 * (section 1.4): a node sends a new item to a few others at once, which is fast and may miss some. Anti-entropy by push
 * and pull (section 1.3): from time to time each node compares all items with a random other node, which misses none.
 */
import type { Json } from '../../../harness/index.ts'
import { peersOf } from '../shared/world.ts'
import type { Dissemination, DisseminationOptions } from './dissemination.ts'
import type { BroadcastItem } from './item.ts'

/** How many nodes get a new item at once. */
const FANOUT = 2
const ANTI_ENTROPY_MS = 50
const BATCH = 100

/**
 * A summary of the items that a node has. For each sender incarnation, it lists the end of the gapless prefix and then
 * the later item numbers. For example, items 1, 2, 3 and 5 give [3, 5].
 */
type Digest = Readonly<Record<string, readonly [upTo: number, ...beyond: number[]]>>

export class Gossip implements Dissemination {
  constructor(private readonly options: DisseminationOptions) {
    this.tick()
  }

  forward(item: BroadcastItem, from: string): void {
    const { world } = this.options
    const candidates = peersOf(world).filter((name) => name !== from)
    for (let sent = 0; sent < FANOUT && candidates.length > 0; sent++) {
      const [name] = candidates.splice(Math.floor(world.random() * candidates.length), 1)
      this.sendItems(name!, [item])
    }
  }

  /** Nothing to resend: anti-entropy delivers the items that other nodes lack. */
  resume(): void {}

  receive(src: string, { type, items, digest, isAnswer }: Parameters<Required<Dissemination>['receive']>[1]): void {
    if (type === 'digest') this.compare(src, digest as Digest, isAnswer === true)
    else for (const item of items as unknown as readonly BroadcastItem[]) this.options.receive(item, src)
  }

  private tick(): void {
    const { world, bug } = this.options
    if (bug === 'GO1') return
    const peers = peersOf(world)
    this.sendDigest(peers[Math.floor(world.random() * peers.length)]!, false)
    world.after(ANTI_ENTROPY_MS, () => this.tick())
  }

  private sendDigest(name: string, isAnswer: boolean): void {
    const { world, channel, items } = this.options
    const digest = digestOf(items()) as Json
    world.send(name, { type: 'digest', channel, digest, isAnswer })
  }

  /** Sends a peer the items that its digest lacks. If the peer began the exchange, also sends it this node's digest. */
  private compare(src: string, digest: Digest, isAnswer: boolean): void {
    const missing = this.options.items().filter((item) => !isIn(digest, item))
    if (missing.length > 0) this.sendItems(src, missing.slice(0, BATCH))
    if (!isAnswer) this.sendDigest(src, true)
  }

  private sendItems(name: string, items: readonly BroadcastItem[]): void {
    const { world, channel } = this.options
    world.send(name, { type: 'rumour', channel, items })
  }
}

const digestOf = (items: readonly BroadcastItem[]): Digest =>
  Object.fromEntries(
    [...Map.groupBy(items, ({ incarnation }) => incarnation)].map(([incarnation, group]) => {
      const known = group.map(({ number }) => number).sort((a, b) => a - b)
      const gap = known.findIndex((number, n) => number !== n + 1)
      const upTo = gap < 0 ? known.length : gap
      return [incarnation, [upTo, ...known.slice(upTo)]]
    }),
  )

const isIn = (digest: Digest, { incarnation, number }: BroadcastItem): boolean => {
  const [upTo, ...beyond] = digest[incarnation] ?? [0]
  return number <= upTo || beyond.includes(number)
}
