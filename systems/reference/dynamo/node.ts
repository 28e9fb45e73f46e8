/**
 * A node of a Dynamo-style store (DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", SOSP 2007). A
 * node with an empty disk may have lost writes that it had acknowledged. So it takes part in reads only when every
 * other node has handed over its hinted writes, and it has fetched all objects from each of them.
 */
import type { Body, Message, Program, World } from '../../../harness/index.ts'
import { AtMostOnce } from '../shared/connection.ts'
import { QuorumCalls } from '../shared/quorum-calls.ts'
import { reply } from '../shared/replies.ts'
import { peersOf, uniqueName } from '../shared/world.ts'
import { AntiEntropy } from './anti-entropy.ts'
import type { Bug } from './bugs.ts'
import { Coordinator } from './coordinator.ts'
import { Replica } from './replica.ts'
import { Ring } from './ring.ts'
import type { ObjectsByKey, VersionedObject } from './versions.ts'

const INCARNATION = 'incarnation'

export class DynamoNode implements Program {
  private readonly calls: QuorumCalls
  private readonly replica: Replica
  private readonly antiEntropy: AntiEntropy
  private readonly coordinator: Coordinator
  private readonly atMostOnce: AtMostOnce
  private readonly incarnation: string
  private isMember: boolean
  /** For each joining incarnation, whether this node has finished preparing for it. */
  private readonly joining = new Map<string, 'preparing' | 'ready'>()

  constructor(
    private readonly world: World,
    bug: Bug | 'none',
  ) {
    const actor = uniqueName(world)
    const kept = world.storage.get(INCARNATION) as string | undefined
    this.incarnation = kept ?? actor
    this.isMember = kept !== undefined
    const ring = new Ring(world.nodes)
    this.calls = new QuorumCalls(world)
    this.replica = new Replica(world, bug)
    this.antiEntropy = new AntiEntropy(world, ring, this.replica, this.calls)
    this.coordinator = new Coordinator(world, ring, this.calls, { bug, actor })
    this.atMostOnce = new AtMostOnce(world, actor)
    this.antiEntropy.start()
    if (!this.isMember) this.join()
  }

  receive(message: Message): void {
    const { src, body } = message
    const { type } = body
    const answer = (reply: Body): void =>
      this.world.send(src, { call: body.call, incarnation: this.incarnation, ...reply })
    if (type.endsWith('_ok')) this.calls.receiveReply(message)
    else if (type === 'fetch') {
      if (this.isMember)
        this.replica.whenLoaded(() => {
          const objects = this.replica.read(body.key as string)
          answer({ type: 'fetch_ok', objects })
        })
    } else if (type === 'store') this.replica.put(body.objects as ObjectsByKey, () => answer({ type: 'store_ok' }))
    else if (type === 'hint') {
      const object = body.object as VersionedObject
      this.replica.putHint(body.key as string, object, () => answer({ type: 'hint_ok' }))
    } else if (type === 'compare') this.antiEntropy.receiveCompare(message, answer)
    else if (type === 'join') this.receiveJoin(message, answer)
    else if (type === 'identify') {
      if (body.incarnation === this.incarnation) answer({ type: 'identify_ok' })
    } else if (type === 'status') {
      const hints = this.replica.hinted.size
      reply(this.world, message, { type: 'status_ok', member: this.isMember, hints })
    } else if (this.atMostOnce.admits(message, this.isMember)) this.coordinator.serve(message)
  }

  private join(): void {
    const peers = peersOf(this.world)
    this.calls.start({
      targets: peers,
      body: () => ({ type: 'join', incarnation: this.incarnation }),
      quorum: peers.length,
      done: () => this.fetchFrom(peers),
    })
  }

  private fetchFrom([next, ...rest]: readonly string[]): void {
    if (next !== undefined) {
      this.antiEntropy.exchange(next, () => this.fetchFrom(rest), { withHints: true })
      return
    }
    this.world.storage.put(INCARNATION, this.incarnation)
    this.world.storage.sync(() => {
      this.isMember = true
      this.world.log('is a member')
    })
  }

  /** Handles a join request. The joiner has lost its copies, so this node first syncs with the remaining nodes. */
  private receiveJoin({ src, body }: Message, answer: (body: Body) => void): void {
    const incarnation = body.incarnation as string
    const progress = this.joining.get(incarnation)
    if (progress === 'ready') answer({ type: 'join_ok' })
    else if (progress === undefined)
      this.calls.noteIncarnation(src, incarnation, () => this.prepareFor(src, incarnation))
  }

  /** Syncs with the other peers and hands off all hinted writes. The joiner retries its request until this is done. */
  private prepareFor(src: string, incarnation: string): void {
    if (this.joining.has(incarnation)) return
    this.antiEntropy.forgetHandedOver(src)
    this.joining.set(incarnation, 'preparing')
    const exchangeWith = ([next, ...rest]: readonly string[]): void => {
      if (next !== undefined) this.antiEntropy.exchange(next, () => exchangeWith(rest))
      else this.antiEntropy.handOverAll(() => void this.joining.set(incarnation, 'ready'))
    }
    exchangeWith(peersOf(this.world).filter((name) => name !== src))
  }
}
