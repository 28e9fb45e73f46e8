/**
 * Infers the leader of a system that does not report it, from who talks to whom. It reads no message, so it works for
 * any protocol and under TLS.
 *
 * Replicas talk to their leader and hardly to each other, so the leader takes part in nearly all traffic. If only two
 * nodes can talk, both do. Then the one that sends on a timer leads, because those are its heartbeats.
 *
 * A node that asks for votes stands out in the same way, even if it loses. So the traffic only names a candidate. It
 * leads once a write that began after its rise is acknowledged. If all clients hang, it leads once the old leader has
 * followed it for a second.
 */
import type { LinkUse } from '../backends/cluster.ts'
import { milliseconds } from '../base/clock.ts'
import type { Link } from '../plugin/capabilities/traffic.ts'

/** Old traffic fades this fast. Only shares count, so a system with rare heartbeats keeps its leader between them. */
const HALF_LIFE_MS = 150
/** What a node adds to its score if it has sent all unprompted messages. */
const UNPROMPTED_BONUS = 0.5
/** A node stands out if its score is this many times that of any other. */
const MARGIN = 1.25
/**
 * How long a node must stand out, ms. The first one needs longest, and some messages, because in a system without a
 * leader the node with the last call stands out too. A node that others bypass is replaced at once.
 */
const STEADY_MS = { first: 1000, later: 150 }
const MIN_MESSAGES = 10
/** If all talk to all, the first to send gets the bonus. So the first leader also needs more than an equal share. */
const FIRST_SHARE_MARGIN = 1.125
const BYPASSED_SCORE = 0.3
/** A node still sends if this much is left of its messages. One message fades to that in 350 ms. */
const MIN_SENT = 0.2

interface Score {
  readonly node: string
  readonly share: number
  readonly score: number
}

interface Rise {
  readonly node: string
  /** When the node began to stand out, ns. */
  readonly since: number
  messages: number
  /** From when on it has stood out after an acknowledged write, and while the old leader answers; ns. */
  servesSince?: number | undefined
  followedSince?: number | undefined
}

const isBypassed = (node: string | undefined, scores: readonly Score[]): boolean =>
  (scores.find((one) => one.node === node)?.score ?? 0) < BYPASSED_SCORE

export class LeaderInference {
  /** The last candidate that a write or the old leader has confirmed. */
  leader: string | undefined
  /** The last node that has stood out for long enough. */
  candidate: Rise | undefined
  /** The node that stands out most now, even if it does not count as a leader. */
  busiest: string
  private readonly totals = new Map<Link, LinkUse>()
  private readonly recent: ReadonlyMap<string, { messages: number; unprompted: number; sent: number }>
  private challenger: Rise | undefined
  private now = 0
  readonly links: readonly Link[]

  constructor(replicas: readonly string[]) {
    this.busiest = replicas[0]!
    this.recent = new Map(replicas.map((node) => [node, { messages: 0, unprompted: 0, sent: 0 }]))
    this.links = replicas.flatMap((from) => replicas.flatMap((to) => (from === to ? [] : { from, to })))
  }

  /**
   * @param uses the totals of `links`, in their order
   * @param lastWriteAt when the latest acknowledged write began; like `now`, in ns
   */
  update(uses: readonly LinkUse[], now: number, lastWriteAt: number): void {
    const messages = this.addTraffic(uses, (now - this.now) / 1e6)
    this.now = now
    const scores = this.score()
    this.busiest = scores[0]!.node
    const { score, share } = scores[0]!
    const mayLead =
      this.candidate !== undefined || scores.length < 3 || share > (FIRST_SHARE_MARGIN * 2) / scores.length
    const outstanding = mayLead && score > MARGIN * (scores[1]?.score ?? 0) ? this.busiest : undefined
    this.chooseCandidate(outstanding, scores, messages)
    this.confirmCandidate(outstanding, scores, lastWriteAt)
  }

  private chooseCandidate(outstanding: string | undefined, scores: readonly Score[], messages: number): void {
    const { candidate, now } = this
    if (outstanding === undefined || outstanding === candidate?.node) {
      this.challenger = undefined
      return
    }
    if (this.challenger?.node !== outstanding) this.challenger = { node: outstanding, since: now, messages: 0 }
    this.challenger.messages += messages
    const { since } = this.challenger
    const hasWon =
      candidate === undefined
        ? this.hasLasted(since, STEADY_MS.first) && this.challenger.messages >= MIN_MESSAGES
        : this.hasLasted(since, STEADY_MS.later) || isBypassed(candidate.node, scores)
    if (hasWon) this.candidate = this.challenger
  }

  private confirmCandidate(outstanding: string | undefined, scores: readonly Score[], lastWriteAt: number): void {
    const { candidate, leader, now } = this
    if (candidate === undefined) return
    const serves = candidate.node === outstanding && lastWriteAt >= candidate.since
    const isFollowed =
      candidate.node === outstanding && leader !== undefined && this.recent.get(leader)!.sent > MIN_SENT
    candidate.servesSince = serves ? (candidate.servesSince ?? now) : undefined
    candidate.followedSince = isFollowed ? (candidate.followedSince ?? now) : undefined
    // An old leader that has returned may have served the write. It then stands out again within a moment.
    const hasServed = this.hasLasted(candidate.servesSince, isBypassed(leader, scores) ? 0 : STEADY_MS.later)
    if (hasServed || this.hasLasted(candidate.followedSince, STEADY_MS.first)) this.leader = candidate.node
  }

  private hasLasted(since: number | undefined, ms: number): boolean {
    return since !== undefined && this.now - since >= milliseconds(ms)
  }

  /** Returns the number of new messages. */
  private addTraffic(uses: readonly LinkUse[], elapsedMs: number): number {
    const kept = 0.5 ** (elapsedMs / HALF_LIFE_MS)
    for (const one of this.recent.values()) {
      one.messages *= kept
      one.unprompted *= kept
      one.sent *= kept
    }
    let sum = 0
    for (const [nth, link] of this.links.entries()) {
      const [now, before = now] = [uses[nth]!, this.totals.get(link)]
      this.totals.set(link, now)
      const messages = now.messages - before.messages
      sum += messages
      const [sender, receiver] = [this.recent.get(link.from)!, this.recent.get(link.to)!]
      sender.messages += messages
      sender.sent += messages
      sender.unprompted += now.unprompted - before.unprompted
      receiver.messages += messages
    }
    return sum
  }

  /** Each node's share of the recent traffic, with its bonus. The best comes first. */
  private score(): readonly Score[] {
    const sum = (field: keyof LinkUse): number =>
      [...this.recent.values()].reduce((total, one) => total + one[field], 0) || 1
    // Each message counts at both of its ends.
    const [messages, unprompted] = [sum('messages') / 2, sum('unprompted')]
    return [...this.recent]
      .map(([node, one]) => ({
        node,
        share: one.messages / messages,
        score: (one.messages / messages) * (1 + (UNPROMPTED_BONUS * one.unprompted) / unprompted),
      }))
      .sort((a, b) => b.score - a.score)
  }
}
