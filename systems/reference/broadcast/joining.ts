/**
 * Rejoins a node whose disk is empty. It may have lost messages that it had broadcast, and sequence numbers that it had
 * assigned as the sequencer, so it fetches all items from all other nodes before it takes part. Those nodes log its new
 * incarnation before they answer.
 */
import type { Message, World } from '../../../harness/index.ts'
import { peersOf } from '../shared/world.ts'
import type { Channel } from './channel.ts'
import type { GroupCommitDisk } from './disk.ts'
import type { BroadcastItem } from './item.ts'

const RETRY_MS = 100

export interface JoiningOptions {
  readonly world: World
  readonly disk: GroupCommitDisk
  readonly channels: readonly Channel[]
  readonly incarnation: string
  readonly onJoined: () => void
}

interface ChannelState {
  readonly incarnations: readonly string[]
  readonly items: readonly BroadcastItem[]
}

export class JoinProtocol {
  private readonly missing: Set<string>

  constructor(private readonly options: JoiningOptions) {
    this.missing = new Set(peersOf(options.world))
  }

  start(): void {
    const { world, incarnation, onJoined } = this.options
    if (this.missing.size === 0) {
      onJoined()
      return
    }
    for (const name of this.missing) world.send(name, { type: 'join', incarnation })
    world.after(RETRY_MS, () => {
      if (this.missing.size > 0) this.start()
    })
  }

  /** Answers a joining node with all items, once its new incarnation is durable here. */
  receiveJoin({ src, body }: Message): void {
    const { world, channels } = this.options
    const incarnation = body.incarnation as string
    let left = channels.length
    for (const channel of channels)
      channel.receiveIncarnation(incarnation, () => {
        if (--left > 0) return
        const states = channels.map(({ incarnations, items }): ChannelState => {
          return { incarnations: [...incarnations], items: [...items] }
        })
        world.send(src, { type: 'welcome', incarnation, states })
      })
  }

  receiveWelcome({ src, body }: Message): void {
    const { channels, disk, incarnation, onJoined } = this.options
    if (body.incarnation !== incarnation || !this.missing.has(src)) return
    const states = body.states as readonly ChannelState[]
    for (const [n, channel] of channels.entries()) {
      const { incarnations, items } = states[n]!
      for (const one of incarnations) if (one !== incarnation) channel.receiveIncarnation(one, () => {})
      for (const item of items) channel.receive(item, src, () => {})
    }
    disk.sync(() => {
      if (this.missing.delete(src) && this.missing.size === 0) onJoined()
    })
  }
}
