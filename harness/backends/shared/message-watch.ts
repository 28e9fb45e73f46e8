/** Reports the messages of nodes to the triggers that wait for them, and decides which messages are rare. */
import type { MessageEvent, MessageEvents } from '../../plugin/capabilities/message-events.ts'
import type { Message } from '../../plugin/program.ts'

/**
 * A type is rare after this much silence, ns. Heartbeats and replication come more often. So the rare messages are
 * those of elections, changes of role, recovery and snapshots, in any protocol.
 */
const SILENCE_NS = 0.5e9

export class MessageEventSource implements MessageEvents {
  private listen: ((event: MessageEvent) => boolean) | undefined
  /** For each node: when its process has last sent or received each type, ns. */
  private readonly lastSeen = new Map<string, Map<string, number>>()

  constructor(
    private readonly nodes: readonly string[],
    private readonly scheduler: { now(): number; notifyPromiseSettled(): void },
    readonly seesWrites: boolean,
  ) {}

  follow(listen: (event: MessageEvent) => boolean): () => void {
    this.listen = listen
    return () => {
      this.listen = undefined
    }
  }

  /** Makes every type rare again for a node whose process has started anew. */
  forget(node: string): void {
    this.lastSeen.delete(node)
  }

  report(on: MessageEvent['on'], { src, dest, body: { type } }: Message, unsynced: number): void {
    if (this.listen === undefined) return
    const [node, peer] = on === 'send' ? [src, dest] : [dest, src]
    const seen = this.lastSeen.get(node) ?? new Map<string, number>()
    const [key, now] = [`${on} ${unsynced > 0} ${type}`, this.scheduler.now()]
    const silenceNs = now - (seen.get(key) ?? Number.NEGATIVE_INFINITY)
    const isRare = silenceNs >= SILENCE_NS && this.nodes.includes(peer)
    this.lastSeen.set(node, seen.set(key, now))
    if (this.listen({ on, node, peer, type, isRare, unsynced })) this.scheduler.notifyPromiseSettled()
  }
}
