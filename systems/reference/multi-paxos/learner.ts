/**
 * A learner: receives chosen values in any order, and executes them in slot order, without gaps (Lamport, "Paxos Made
 * Simple", section 3; the replica of van Renesse and Altinbuken, "Paxos Made Moderately Complex", 2015, section 2.1).
 */
import type { Snapshot } from '../shared/logged-machine.ts'
import { type Result, Store } from '../shared/store.ts'
import type { Bug } from './bugs.ts'
import type { ChosenValues, SlotValue } from './messages.ts'

export class Learner {
  /** The last slot that was executed. */
  applied = 0
  private readonly store = new Store()
  /** Chosen values since the last snapshot. */
  private readonly chosen = new Map<number, SlotValue>()

  /** @param onApplied receives the result of each slot; undefined for a no-op */
  constructor(
    private readonly bug: Bug | 'none',
    private readonly onApplied: (slot: number, result: Result | undefined) => void,
  ) {}

  learn(slot: number, value: SlotValue): void {
    if (slot <= this.applied) return
    this.chosen.set(slot, value)
    if (this.bug === 'MP4') this.applied = slot - 1
    while (this.chosen.has(this.applied + 1)) {
      const next = this.chosen.get(++this.applied)!
      this.onApplied(this.applied, next === null ? undefined : this.store.apply(next))
    }
  }

  install({ index, state }: Snapshot): void {
    this.store.restore(state)
    this.applied = index
    this.forget(index)
  }

  state(): unknown {
    return this.store.snapshot()
  }

  /** At most `count` executed values, starting at slot `first`. */
  from(first: number, count: number): ChosenValues {
    const length = Math.max(0, Math.min(this.applied - first + 1, count))
    return { first, values: Array.from({ length }, (_, n) => this.chosen.get(first + n) ?? null) }
  }

  /** Drops the values up to this slot, which a snapshot has replaced. */
  forget(upTo: number): void {
    for (const slot of this.chosen.keys()) if (slot <= upTo) this.chosen.delete(slot)
  }
}
