/**
 * The simulated network. Each message takes a random time, and may be dropped, duplicated, delayed, reordered or held
 * by faults. A partition drops messages on arrival, as the rules of real nodes do, so it also stops those that are
 * under way.
 */
import type { Grudge } from '../../../plugin/capabilities/network.ts'
import {
  CLIENTS,
  type EchoOptions,
  type EchoReply,
  type Link,
  type Shaping,
  type ShapingCount,
} from '../../../plugin/capabilities/traffic.ts'
import type { Message } from '../../../plugin/program.ts'
import type { Random } from '../../../plugin/random.ts'
import type { MessageLog } from '../message-log.ts'

interface NetworkOptions {
  /** The clock that times deliveries, in ns. */
  readonly scheduler: { now(): number; at(time: number, callback: () => void): unknown }
  readonly random: Pick<Random, 'float'>
  /** The latency of a message without faults. The default is about a millisecond. */
  latencyMs?(message: Message): number
  /** By default, faults may duplicate any message. */
  mayDuplicate?(message: Message): boolean
  /** The names of the nodes. All other endpoints are clients. */
  readonly nodes: readonly string[]
  readonly log?: MessageLog | undefined
  /** Hands a message to its receiver. @param sentAt the send time, in ns */
  deliver(message: Message, sentAt: number): void
}

/** The default latency in ms: `min`, plus an exponentially distributed part with mean `meanExtra`. */
const LATENCY_MS = { min: 0.2, meanExtra: 0.8 }
/** The assumed size of a message, for rate limits. */
const MESSAGE_BITS = 8 * 400
/** The headers of an echo request: ICMP, IP and Ethernet. */
const HEADER_BYTES = 42

interface Shaped {
  readonly shaping: Shaping
  /** Keyed by sender, then by receiver. */
  readonly links: ReadonlyMap<string, ReadonlyMap<string, ShapedLink>>
  readonly held: (readonly [Message, sentAt: number])[]
  /** The echo requests and replies among the packets that it has touched. */
  echoes: number
}

interface ShapedLink {
  readonly link: Link
  packets: number
  touched: number
  /** Under a rate limit, the time in ns at which the link has sent all queued messages. */
  busyUntil: number
  /** How many messages of the current burst remain to be lost. */
  burst: number
}

interface LinkShaping<K extends Shaping['kind']> {
  readonly shaping: Extract<Shaping, { kind: K }>
  readonly on: ShapedLink
}

export class SimNetwork {
  /** For each receiver, the senders whose messages it drops. */
  private grudge: ReadonlyMap<string, ReadonlySet<string>> = new Map()
  private readonly shaped = new Map<Shaping['kind'], Shaped>()
  private readonly nodes: ReadonlySet<string>
  private readonly duplicated = new WeakSet<Message>()
  /** For each receiver, how many corrupted messages it has dropped. */
  readonly refused: Map<string, number>
  /** How many messages the current partition has dropped. */
  dropped = 0

  constructor(private readonly options: NetworkOptions) {
    this.nodes = new Set(options.nodes)
    this.refused = new Map(options.nodes.map((name) => [name, 0]))
  }

  setGrudge(grudge: Grudge): void {
    this.dropped = 0
    this.grudge = new Map(Object.entries(grudge).map(([to, senders]) => [to, new Set(senders)]))
  }

  isCut(from: string, to: string): boolean {
    return this.grudge.size > 0 && this.grudge.get(this.toEndpoint(to))?.has(this.toEndpoint(from)) === true
  }

  shape(links: readonly Link[], shaping: Shaping): void {
    this.clear(shaping.kind)
    const shaped = new Map<string, Map<string, ShapedLink>>()
    for (const link of links) {
      const { from, to } = link
      const outgoing = shaped.getOrInsertComputed(from, () => new Map())
      outgoing.set(to, { link, packets: 0, touched: 0, busyUntil: 0, burst: 0 })
    }
    this.shaped.set(shaping.kind, { shaping, links: shaped, held: [], echoes: 0 })
  }

  /** Ends one kind of shaping, and delivers held messages in their order. */
  clear(kind: Shaping['kind']): void {
    const held = this.shaped.get(kind)?.held ?? []
    this.shaped.delete(kind)
    for (const [message, sentAt] of held) this.arrive(message, sentAt)
  }

  counts(kind: Shaping['kind']): readonly ShapingCount[] {
    const links = [...(this.shaped.get(kind)?.links.values() ?? [])]
    return links.flatMap((from) => [...from.values()]).map(({ link, packets, touched }) => ({ link, packets, touched }))
  }

  /** The messages that a kind of shaping has touched, without pings. */
  countAffected(kind: Shaping['kind']): number {
    return this.countTouched(kind) - (this.shaped.get(kind)?.echoes ?? 0)
  }

  private countTouched(kind: Shaping['kind']): number {
    let sum = 0
    for (const from of this.shaped.get(kind)?.links.values() ?? []) for (const on of from.values()) sum += on.touched
    return sum
  }

  /** Simulates pings over a link under the current faults, and returns the replies without waiting for them. */
  echo({ from, to }: Link, { count, gapMs = 2, bytes = 56 }: EchoOptions): readonly EchoReply[] {
    const there = { src: from, dest: to, body: { type: 'echo' } }
    const back = { src: to, dest: from, body: { type: 'echo_ok' } }
    const bits = 8 * (bytes + HEADER_BYTES)
    const now = this.options.scheduler.now()
    /** Given the departure times of a message, returns the arrival times of its surviving copies, in ns. */
    const crossed = (one: Message, times: readonly number[]): readonly number[] => {
      // This is a loop for speed: with flatMap, it took 5 % of the time of a hunt.
      const copies: number[] = []
      for (const at of times) for (let copy = this.copies(one); copy > 0; copy--) copies.push(at)
      return copies
        .filter(() => !this.isCut(one.src, one.dest) && !this.isLost(one))
        .filter(() => !this.isHeld(one))
        .map((at) => at + this.travelNs(one, at, bits))
    }
    const replies: EchoReply[] = []
    for (const [kind, shaped] of this.shaped) shaped.echoes -= this.countTouched(kind)
    for (let sequence = 0; sequence < count; sequence++) {
      const sent = now + sequence * gapMs * 1e6
      for (const arrived of crossed(back, crossed(there, [sent])))
        replies.push({ sequence, ms: (arrived - sent) / 1e6, atMs: (arrived - now) / 1e6 })
    }
    for (const [kind, shaped] of this.shaped) shaped.echoes += this.countTouched(kind)
    return replies.sort((a, b) => a.atMs - b.atMs)
  }

  send(message: Message): void {
    const copies = this.options.mayDuplicate?.(message) === false ? 1 : this.copies(message)
    if (copies > 1) this.duplicated.add(message)
    for (let copy = copies; copy > 0; copy--) this.travel(message)
  }

  /** Whether a message was duplicated. If so, one copy may have been executed although the other was refused. */
  isDuplicated(message: Message): boolean {
    return this.duplicated.has(message)
  }

  private copies(message: Message): 1 | 2 {
    const duplicate = this.findShaping('duplicate', message)
    if (duplicate === undefined || !this.chance(duplicate.shaping.percent)) return 1
    duplicate.on.touched++
    return 2
  }

  private travel(message: Message): void {
    const { scheduler, log } = this.options
    const now = scheduler.now()
    if (this.isLost(message)) log?.addLost(message, 'packet loss')
    else
      scheduler.at(now + this.travelNs(message, now, MESSAGE_BITS, this.options.latencyMs?.(message)), () =>
        this.deliverOrHold(message, now),
      )
  }

  /** The travel time of a message that is sent at `at`, in ns. */
  private travelNs(message: Message, at: number, bits: number, latencyMs?: number): number {
    const { random } = this.options
    let ms = latencyMs ?? LATENCY_MS.min - LATENCY_MS.meanExtra * Math.log(1 - random.float())
    if (this.shaped.size === 0) return ms * 1e6
    const delay = this.findShaping('delay', message)
    if (delay !== undefined) {
      const { ms: mean, jitterMs, distribution } = delay.shaping
      ms += Math.max(0, mean + jitterMs * this.sampleJitter(distribution))
      delay.on.touched++
    }
    const reorder = this.findShaping('reorder', message)
    if (reorder !== undefined && this.chance(reorder.shaping.percent)) {
      ms += reorder.shaping.gapMs
      reorder.on.touched++
    }
    return ms * 1e6 + this.queueNs(message, at, bits)
  }

  /** How long a message waits for a link whose rate is limited. */
  private queueNs(message: Message, at: number, bits: number): number {
    const rate = this.findShaping('rate', message)
    if (rate === undefined) return 0
    const { shaping, on } = rate
    on.touched++
    on.busyUntil = Math.max(at, on.busyUntil) + (bits / (shaping.kbitS * 1000)) * 1e9
    return on.busyUntil - at
  }

  private isLost(message: Message): boolean {
    if (this.shaped.size === 0) return false
    const corrupt = this.findShaping('corrupt', message)
    // The receiver finds a wrong checksum and drops the message.
    if (corrupt !== undefined && this.chance(corrupt.shaping.percent)) {
      corrupt.on.touched++
      this.refused.set(message.dest, (this.refused.get(message.dest) ?? 0) + 1)
      return true
    }
    const loss = this.findShaping('loss', message)
    if (loss === undefined) return false
    const { shaping, on } = loss
    const { percent, burst = 1 } = shaping
    if (on.burst === 0 && !this.chance(burstPercent(percent, burst))) return false
    on.burst = (on.burst > 0 ? on.burst : burst) - 1
    on.touched++
    return true
  }

  /** Delivers a message, unless its link holds messages. */
  private deliverOrHold(message: Message, sentAt: number): void {
    if (this.isHeld(message)) this.shaped.get('hold')!.held.push([message, sentAt])
    else this.arrive(message, sentAt)
  }

  private isHeld(message: Message): boolean {
    const hold = this.findShaping('hold', message)
    if (hold !== undefined) hold.on.touched++
    return hold !== undefined
  }

  private arrive(message: Message, sentAt: number): void {
    if (this.isCut(message.src, message.dest)) {
      this.dropped++
      this.options.log?.addLost(message, 'partition')
    } else this.options.deliver(message, sentAt)
  }

  /** Returns the shaping of a kind on a message's link, if there is one, and counts the message. */
  private findShaping<K extends Shaping['kind']>(kind: K, { src, dest }: Message): LinkShaping<K> | undefined {
    const shaped = this.shaped.get(kind)
    const on = shaped?.links.get(this.toEndpoint(src))?.get(this.toEndpoint(dest))
    if (shaped === undefined || on === undefined) return undefined
    on.packets++
    return { shaping: shaped.shaping as LinkShaping<K>['shaping'], on }
  }

  private toEndpoint(name: string): string {
    return this.nodes.has(name) ? name : CLIENTS
  }

  private chance(percent: number): boolean {
    return this.options.random.float() * 100 < percent
  }

  /** Samples a jitter factor with mean 0: uniform in [-1, 1], standard normal, or Pareto. */
  private sampleJitter(distribution: 'uniform' | 'normal' | 'pareto'): number {
    const { random } = this.options
    if (distribution === 'uniform') return 2 * random.float() - 1
    if (distribution === 'pareto') return (1 - random.float()) ** (-1 / 3) - 1.5
    return Math.sqrt(-2 * Math.log(1 - random.float())) * Math.cos(2 * Math.PI * random.float())
  }
}

/** The probability of starting a burst, in percent, so that `percent` of all messages are lost. */
const burstPercent = (percent: number, burst: number): number =>
  percent >= 100 ? 100 : 100 / (1 + (burst * (100 - percent)) / percent)
