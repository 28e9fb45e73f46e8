/**
 * Linearizable reads without a log entry (ReadIndex: Ongaro's dissertation, section 6.4). The leader answers a read
 * from its applied state once a majority has acknowledged a round of heartbeats that was sent after the read arrived.
 * This proves that no newer leader had been elected by then.
 *
 * Example: a read arrives during round 7, when the commit index is 40. It is answered once a majority has acknowledged
 * round 8 and entry 40 is applied. All reads that wait for a round share its one round trip.
 */
import { removeMatching } from '../shared/world.ts'
import type { Completion } from './interfaces.ts'

interface PendingRead {
  readonly completion: Completion<void>
  /** The commit index when the read arrived. The read waits until this entry is applied. */
  readonly readIndex: number
  /** The round of heartbeats that a majority must answer. */
  readonly round: number
}

/** Tests whether `others`, together with this server, form a majority of the voters. */
export type IsMajority = (others: readonly string[]) => boolean

export class PendingReads {
  /** The latest round of heartbeats that was sent. */
  round = 0
  private readonly reads: PendingRead[] = []
  /** The last round that each other voter has answered. */
  private answered = new Map<string, number>()

  /** Queues a read. Returns true if it is the first read to wait for the next round of heartbeats. */
  add(completion: Completion<void>, readIndex: number): boolean {
    const round = this.round + 1
    const isFirst = this.reads.every((read) => read.round < round)
    this.reads.push({ completion, readIndex, round })
    return isFirst
  }

  noteReply(voter: string, round: number): void {
    this.answered.set(voter, Math.max(round, this.answered.get(voter) ?? 0))
  }

  answerConfirmed(isMajority: IsMajority, lastApplied: number): void {
    const confirmed = removeMatching(
      this.reads,
      ({ round, readIndex }) => round <= this.round && readIndex <= lastApplied && isMajority(this.answeredBy(round)),
    )
    for (const { completion } of confirmed) completion.done()
  }

  /** The last round that a majority has answered. O(voters^2). */
  confirmedRound(isMajority: IsMajority): number {
    const rounds = [this.round, ...this.answered.values()]
    return Math.max(0, ...rounds.filter((round) => isMajority(this.answeredBy(round))))
  }

  /** Whether a voter has answered one of the last three rounds. */
  isReachable(voter: string): boolean {
    return (this.answered.get(voter) ?? 0) >= this.round - 2
  }

  abandon(): void {
    for (const { completion } of this.reads) completion.lost()
  }

  private answeredBy(round: number): readonly string[] {
    return [...this.answered.keys()].filter((name) => this.answered.get(name)! >= round)
  }
}
