/**
 * Infers the leader of a system that does not report it, from who talks to whom. It reads no message, so it works for
 * any protocol and under TLS.
 *
 * Replicas talk to their leader and hardly to each other, so the leader takes part in nearly all traffic. If only two
 * nodes can talk, both do. Then the one that sends on a timer leads, because those are its heartbeats. A candidate
 * counts from its first votes on.
 */
import type { LinkUse } from '../backends/cluster.ts'
import type { Link } from '../plugin/capabilities/traffic.ts'

/** Old traffic fades this fast. Only shares count, so a system with rare heartbeats keeps its leader between them. */
const HALF_LIFE_MS = 150
/** What a node adds to its score if it has sent all unprompted messages. */
const UNPROMPTED_BONUS = 0.5
/** A node stands out if its score is this many times that of any other. */
const MARGIN = 1.25
/**
 * How long a node must stand out, ms. The first leader needs longest, and some messages, because in a system without
 * one the node with the last call stands out too. A leader that others bypass is replaced at once.
 */
const STEADY_MS = { first: 1000, later: 150 }
const MIN_MESSAGES = 10
const BYPASSED_SCORE = 0.3

export class LeaderInference {
  /** Undefined until a node has stood out for long enough. */
  leader: string | undefined
  /** The node that stands out most now, even if it does not count as a leader. */
  busiest: string
  private readonly totals = new Map<Link, LinkUse>()
  private readonly recent: ReadonlyMap<string, { messages: number; unprompted: number }>
  private challenger: { readonly node: string; ms: number; messages: number } | undefined
  readonly links: readonly Link[]

  constructor(replicas: readonly string[]) {
    this.busiest = replicas[0]!
    this.recent = new Map(replicas.map((node) => [node, { messages: 0, unprompted: 0 }]))
    this.links = replicas.flatMap((from) => replicas.flatMap((to) => (from === to ? [] : { from, to })))
  }

  /** @param uses the totals of `links`, in their order */
  update(uses: readonly LinkUse[], elapsedMs: number): void {
    const messages = this.addTraffic(uses, elapsedMs)
    const scores = this.score()
    const [best, second] = scores
    this.busiest = best!.node
    const standsOut = best!.score > MARGIN * (second?.score ?? 0)
    if (!standsOut || best!.node === this.leader) {
      this.challenger = undefined
      return
    }
    if (this.challenger?.node !== best!.node) this.challenger = { node: best!.node, ms: 0, messages: 0 }
    this.challenger.ms += elapsedMs
    this.challenger.messages += messages
    const old = scores.find(({ node }) => node === this.leader)
    const hasWon =
      old === undefined
        ? this.challenger.ms >= STEADY_MS.first && this.challenger.messages >= MIN_MESSAGES
        : this.challenger.ms >= STEADY_MS.later || old.score < BYPASSED_SCORE
    if (hasWon) this.leader = best!.node
  }

  /** Returns the number of new messages. */
  private addTraffic(uses: readonly LinkUse[], elapsedMs: number): number {
    const kept = 0.5 ** (elapsedMs / HALF_LIFE_MS)
    for (const one of this.recent.values()) {
      one.messages *= kept
      one.unprompted *= kept
    }
    let sum = 0
    for (const [nth, link] of this.links.entries()) {
      const [now, before = now] = [uses[nth]!, this.totals.get(link)]
      this.totals.set(link, now)
      const messages = now.messages - before.messages
      sum += messages
      const [sender, receiver] = [this.recent.get(link.from)!, this.recent.get(link.to)!]
      sender.messages += messages
      sender.unprompted += now.unprompted - before.unprompted
      receiver.messages += messages
    }
    return sum
  }

  /** Each node's share of the recent traffic, with its bonus. The best comes first. */
  private score(): readonly { readonly node: string; readonly score: number }[] {
    const sum = (field: keyof LinkUse): number =>
      [...this.recent.values()].reduce((total, one) => total + one[field], 0) || 1
    // Each message counts at both of its ends.
    const [messages, unprompted] = [sum('messages') / 2, sum('unprompted')]
    return [...this.recent]
      .map(([node, one]) => ({
        node,
        score: (one.messages / messages) * (1 + (UNPROMPTED_BONUS * one.unprompted) / unprompted),
      }))
      .sort((a, b) => b.score - a.score)
  }
}
