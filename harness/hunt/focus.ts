/**
 * Guides a hunt in the simulation. The first runs are all random. After them, a run that still reaches a new situation has a
 * rare combination of workload, nodes and faults, so some of the following runs use this combination again.
 */
import { faultsIn, messageKindOf } from '../judge/situations.ts'
import { random } from '../random.ts'
import type { Hunt } from './draw.ts'

/** What a run takes from an earlier one. Everything else is drawn from its own seed. */
export type Focus = Required<Pick<Hunt, 'workload' | 'nodes' | 'faults'>>

/** Nearly all of the first runs reach new situations, which says nothing about them. */
const FIRST_RUNS = 50
/** One of so many runs is focused. */
const ONE_IN = 5

export class FocusChooser {
  private readonly promising: Focus[] = []
  /** Pairs of one fault and one message type. Whole combinations of faults are new too often to guide anything. */
  private readonly seen = new Set<string>()
  private runs = 0

  /** The focus for the run of this seed; undefined for a random run. */
  choose(seed: number): Focus | undefined {
    if (seed % ONE_IN !== 0 || this.promising.length === 0) return undefined
    return random(seed).fork('focus').pick(this.promising)
  }

  learn(focus: Focus, situations: readonly string[]): void {
    const before = this.seen.size
    for (const situation of situations)
      for (const fault of faultsIn(situation)) this.seen.add(`${fault} ${messageKindOf(situation)}`)
    if (++this.runs > FIRST_RUNS && this.seen.size > before) this.promising.push(focus)
  }
}
