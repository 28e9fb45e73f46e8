/**
 * Repairs replicas that have missed writes (Dynamo, sections 4.6 and 4.7). Hinted handoff delivers hinted writes to
 * their home replicas. In anti-entropy, two replicas periodically compare the objects that both should have. They
 * exchange the version of every key rather than a Merkle tree, which finds the same differences but costs one entry per
 * key.
 */
import type { Body, Message, World } from '../../../harness/index.ts'
import type { QuorumCalls } from '../shared/quorum-calls.ts'
import { peersOf } from '../shared/world.ts'
import type { Replica } from './replica.ts'
import type { Ring } from './ring.ts'
import { type ObjectsByKey, type VersionedObject, versionTag } from './versions.ts'

/** The average pause between two comparisons, and between two handoffs, ms. */
const PERIOD_MS = 4000
const TIMEOUT_MS = 400

/** The version tag of each key. */
type Tags = Readonly<Record<string, string>>
type Hint = readonly [key: string, stored: VersionedObject]

export interface ExchangeOptions {
  /** How long to wait for the peer, ms. By default the exchange never times out. */
  readonly timeoutMs?: number
  /** Whether the peer also sends its hinted writes. A node that has lost its disk sets this. */
  readonly withHints?: boolean
}

export class AntiEntropy {
  /** For each node, the hinted writes that it has acknowledged, as key and version tag. */
  private readonly handedOver = new Map<string, Set<string>>()

  constructor(
    private readonly world: World,
    private readonly ring: Ring,
    private readonly replica: Replica,
    private readonly calls: QuorumCalls,
  ) {}

  start(): void {
    this.repeat(() => this.compareWithRandomPeer())
    this.repeat(() => this.handOverHints())
  }

  private repeat(work: () => void): void {
    this.world.after(PERIOD_MS * (0.5 + this.world.random()), () => {
      work()
      this.repeat(work)
    })
  }

  /** Exchanges differing objects with a peer, and calls back when they are durable on both nodes. */
  exchange(peer: string, then: () => void, options: ExchangeOptions = {}): void {
    const { withHints = false, ...timeout } = options
    this.calls.start({
      targets: [peer],
      body: () => ({ type: 'compare', tags: this.tagsFor(peer), withHints }),
      quorum: 1,
      done: (replies) => {
        const { objects, wanted } = replies.get(peer)!
        const asked = (wanted as readonly string[]).flatMap((key) => {
          const stored = this.replica.all.get(key)
          return stored === undefined ? [] : [[key, stored] as const]
        })
        this.replica.put(objects as ObjectsByKey, () =>
          this.store(asked.length === 0 ? [] : [peer], asked, then, timeout),
        )
      },
      ...timeout,
    })
  }

  /** Replies with the objects whose versions differ from the peer's, and the keys that this node wants in return. */
  receiveCompare({ src, body }: Message, reply: (body: Body) => void): void {
    const tags = body.tags as Tags
    const objects: Record<string, VersionedObject> = {}
    const hinted = body.withHints === true ? this.replica.hinted : []
    for (const [key, stored] of [...hinted, ...this.replica.all])
      if (this.ring.isHome(src, key) && tags[key] !== versionTag(stored)) objects[key] = stored
    const wanted = Object.keys(tags).filter(
      (key) => this.ring.isHome(this.world.self, key) && versionTag(this.replica.all.get(key)) !== tags[key],
    )
    this.replica.sync(() => reply({ type: 'compare_ok', objects, wanted }))
  }

  /** Returns the version tags of the objects for which this node or `peer` is a home replica. */
  private tagsFor(peer: string): Tags {
    const isShared = (key: string): boolean => this.ring.isHome(peer, key) || this.ring.isHome(this.world.self, key)
    const shared = [...this.replica.all].filter(([key]) => isShared(key))
    return Object.fromEntries(shared.map(([key, stored]) => [key, versionTag(stored)]))
  }

  private compareWithRandomPeer(): void {
    const peers = peersOf(this.world)
    const peer = peers[Math.floor(this.world.random() * peers.length)]
    if (peer !== undefined) this.exchange(peer, () => {}, { timeoutMs: TIMEOUT_MS })
  }

  private store(
    targets: readonly string[],
    objects: readonly Hint[],
    done: () => void,
    timeout: { readonly timeoutMs?: number },
  ): void {
    const body = { type: 'store', objects: Object.fromEntries(objects) }
    this.calls.start({ targets, body: () => body, quorum: targets.length, done, ...timeout })
  }

  /** Forgets which hinted writes a node was given, because it has lost its disk. */
  forgetHandedOver(node: string): void {
    this.handedOver.delete(node)
  }

  /** Calls back once this node has handed off all its hinted writes. */
  handOverAll(then: () => void): void {
    this.handOverHints()
    if (this.replica.hinted.size === 0) then()
    else this.world.after(TIMEOUT_MS, () => this.handOverAll(then))
  }

  /** Sends hinted writes to their home replicas, and drops a hint once all of them have it. */
  private handOverHints(): void {
    const hints = [...this.replica.hinted]
    this.dropHandedOver(hints)
    for (const home of new Set(hints.flatMap(([key]) => this.ring.homes(key)))) {
      const due = hints.filter((hint) => this.ring.isHome(home, hint[0]) && !this.wasHandedOver(home, hint))
      if (due.length === 0) continue
      const done = (): void => {
        const had = this.handedOver.getOrInsertComputed(home, () => new Set())
        for (const [key, stored] of due) had.add(`${key} ${versionTag(stored)}`)
        this.dropHandedOver(due)
      }
      this.store([home], due, done, { timeoutMs: TIMEOUT_MS })
    }
  }

  private dropHandedOver(hints: readonly Hint[]): void {
    for (const hint of hints)
      if (this.ring.homes(hint[0]).every((home) => this.wasHandedOver(home, hint))) this.replica.dropHint(...hint)
  }

  private wasHandedOver(home: string, [key, stored]: Hint): boolean {
    return this.handedOver.get(home)?.has(`${key} ${versionTag(stored)}`) === true
  }
}
