/**
 * Perfect links, the lowest layer (Cachin, Guerraoui and Rodrigues, "Reliable and Secure Distributed Programming",
 * 2011, section 2.4). A packet is retransmitted until the receiver has made it durable and acknowledged it. Packets may
 * arrive twice; the layer above removes duplicates by name.
 */
import type { Message, World } from '../../../harness/index.ts'
import { peersOf } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import { getItemId, type Packet } from './item.ts'

const RESEND_MS = 100
/** The maximum number of packets per message. */
const BATCH = 100

/** Handles a packet, and calls back when it is durable. */
export type PacketHandler = (packet: Packet, from: string, then: () => void) => void

interface Unacknowledged {
  readonly packet: Packet
  /** False until the next resend timer fires, so that a packet that was just sent has time to arrive. */
  isDue: boolean
}

export class PerfectLinks {
  /** For each peer, the packets that it has not acknowledged, by packet ID. */
  private readonly unacknowledged: ReadonlyMap<string, Map<string, Unacknowledged>>
  private isTimerRunning = false

  constructor(
    private readonly world: World,
    private readonly bug: Bug | 'none',
    private readonly take: PacketHandler,
  ) {
    this.unacknowledged = new Map(peersOf(world).map((name) => [name, new Map()]))
  }

  send(dest: string, packet: Packet): void {
    this.world.send(dest, { type: 'packets', packets: [packet] })
    if (this.bug === 'GO1') return
    this.unacknowledged.get(dest)!.set(keyOf(packet), { packet, isDue: false })
    this.startTimer()
  }

  /** Handles a message of type `packets` or `acknowledge`. */
  receive({ src, body }: Message): void {
    if (body.type === 'acknowledge') {
      for (const key of body.keys as readonly string[]) this.unacknowledged.get(src)!.delete(key)
      return
    }
    const packets = body.packets as readonly Packet[]
    let left = packets.length
    for (const packet of packets)
      this.take(packet, src, () => {
        if (--left === 0) this.world.send(src, { type: 'acknowledge', keys: packets.map(keyOf) })
      })
  }

  private startTimer(): void {
    if (this.isTimerRunning) return
    this.isTimerRunning = true
    this.world.after(RESEND_MS, () => {
      this.isTimerRunning = false
      for (const [dest, packets] of this.unacknowledged) this.resend(dest, packets)
    })
  }

  private resend(dest: string, packets: Map<string, Unacknowledged>): void {
    if (packets.size > 0) this.startTimer()
    const due = [...packets.values()].filter(({ isDue }) => isDue).slice(0, BATCH)
    for (const one of packets.values()) one.isDue = true
    if (due.length === 0) return
    // Move these packets to the end of the queue, so that the others get their turn.
    for (const one of due) {
      packets.delete(keyOf(one.packet))
      packets.set(keyOf(one.packet), one)
    }
    const message = due.map(({ packet }) => packet)
    this.world.send(dest, { type: 'packets', packets: message })
  }
}

const keyOf = ({ channel, item }: Packet): string => `${channel}/${getItemId(item)}`
