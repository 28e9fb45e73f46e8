/**
 * Reads that are waiting for confirmation. The master must confirm that this node is still in the chain (the paper
 * assumes that a removed server has stopped, so it needs no such check). If the key has an update in flight, the tail
 * must also report its committed version (CRAQ, section 2.3).
 */
import type { Message } from '../../../harness/index.ts'
import { removeMatching } from '../shared/world.ts'

export interface PendingRead {
  readonly message: Message
  readonly key: string
  /** The number of the first ping whose reply can confirm this read. */
  question: number
  isConfirmed: boolean
  hasAskedTail: boolean
}

export class PendingReads {
  /** The number of the last ping sent to the master. */
  question = 0
  private readonly reads: PendingRead[] = []

  add(message: Message, key: string): void {
    const question = this.question + 1
    this.reads.push({ message, key, question, isConfirmed: false, hasAskedTail: false })
  }

  /**
   * Confirms the reads that arrived before ping number `question` was sent. Called when the master has answered that
   * ping.
   */
  confirm(question: number): void {
    for (const read of this.reads) if (read.question <= question) read.isConfirmed = true
  }

  /** Discards all confirmations, because the chain has changed. */
  restart(): void {
    for (const read of this.reads)
      Object.assign(read, { question: this.question + 1, isConfirmed: false, hasAskedTail: false })
  }

  confirmed(): readonly PendingRead[] {
    return this.reads.filter(({ isConfirmed }) => isConfirmed)
  }

  get isEmpty(): boolean {
    return this.reads.length === 0
  }

  /** Removes and returns the reads that are ready. */
  take(isReady: (read: PendingRead) => boolean): readonly PendingRead[] {
    return removeMatching(this.reads, isReady)
  }
}
