/**
 * Guides a simulated hunt. The first runs are all random. A later run that still reaches a new situation (a message
 * type during a fault) probably has a rare combination of workload, nodes and faults, so some of the following runs
 * reuse that combination.
 */

import { random } from '../../base/random.ts'
import type { Activity } from '../../judge/activity.ts'
import { parseActiveFaults, parseMessageKind } from '../../judge/situations.ts'
import type { Hunt } from './draw.ts'

/** The parameters that a run inherits from an earlier run. Everything else is drawn from its own seed. */
export type InheritedParameters = Required<Pick<Hunt, 'workload' | 'nodes' | 'faults'>>

/** Nearly all early runs reach new situations, so novelty counts only after this many runs. */
const FIRST_RUNS = 50
/** One in this many runs reuses the workload, nodes and faults of an earlier run. */
const ONE_IN = 5

export class FocusChooser {
  private readonly promising: InheritedParameters[] = []
  /** The pairs of a fault and a message type so far. Nearly every run has a new combination of faults. */
  private readonly seen = new Set<string>()
  private runs = 0

  /** Returns what the run of this seed inherits from an earlier one, if anything. */
  choose(seed: number): InheritedParameters | undefined {
    if (seed % ONE_IN !== 0 || this.promising.length === 0) return undefined
    return random(seed).fork('focus').pick(this.promising)
  }

  learn({ workload, nodes }: Omit<InheritedParameters, 'faults'>, seen: Pick<Activity, 'faults' | 'situations'>): void {
    const { faults, situations } = seen
    const before = this.seen.size
    for (const situation of situations)
      for (const fault of parseActiveFaults(situation)) this.seen.add(`${fault} ${parseMessageKind(situation)}`)
    if (++this.runs > FIRST_RUNS && this.seen.size > before)
      this.promising.push({ workload, nodes, faults: Object.keys(faults) })
  }
}
