/**
 * Chooses the seeds of a campaign. Planning a run costs a hundredth of executing it, so the chooser plans several runs and
 * executes the most promising one.
 *
 * Each run has traits: its workload, its pairs of faults, their targets. A trait scores (1 + gain) / (1 + runs), so it
 * scores high if it has rarely been tried or has often paid off. A run scores the sum over its traits. For example, an
 * untried trait scores 1, a trait with nine fruitless runs 0.1, and a trait whose nine runs gained 11 scores 1.2.
 *
 * This is adaptive random testing (Chen, Leung and Mak, 2004) with bandit-style rewards. Each run still depends only on its
 * seed, so `schism hunt --seeds` reproduces it.
 */
import type { CampaignRecord } from '../../../results/campaign.ts'
import type { RunRecord } from '../../../results/run.ts'
import type { PlannedEpisode } from '../../../results/schedule.ts'
import { parseActiveFaults, parseMessageKind } from '../../judge/situations.ts'

export type SeedChooserState = Pick<CampaignRecord, 'nextSeed' | 'traits' | 'situations'>

/** The number of seeds that are compared for each run. */
const CANDIDATES = 8
/** One in this many runs takes the next seed without comparing, so that no kind of run is starved. */
const UNGUIDED_EVERY = 8
/** The reward for a new violation; a new situation earns 1. The nth run with the same violation earns 1/n of it. */
const VIOLATION_GAIN = 10

export class SeedChooser {
  private readonly situations: Set<string>
  private chosen = 0

  /**
   * @param knowledge is updated in place
   * @param listTraitsOf the traits of a seed's run
   */
  constructor(
    private readonly knowledge: SeedChooserState,
    private readonly listTraitsOf: (seed: number) => readonly string[],
  ) {
    this.situations = new Set(knowledge.situations)
  }

  /** Chooses the next seed, and counts its traits as tried. */
  choose(): { readonly seed: number; readonly traits: readonly string[] } {
    const { knowledge } = this
    const length = ++this.chosen % UNGUIDED_EVERY === 0 ? 1 : CANDIDATES
    const best = Array.from({ length }, () => {
      const seed = knowledge.nextSeed++
      const traits = this.listTraitsOf(seed)
      return { seed, traits, promise: this.estimatePromise(traits) }
    }).reduce((one, other) => (other.promise > one.promise ? other : one))
    for (const trait of best.traits) {
      knowledge.traits[trait] ??= { runs: 0, gain: 0 }
      knowledge.traits[trait].runs++
    }
    return best
  }

  /**
   * Rewards a run's traits for the new situations and the violation that it found.
   * @param count how many runs have shown this run's violation so far; 0 if it has none
   */
  learn(traits: readonly string[], situations: readonly string[], count: number): void {
    const { knowledge } = this
    const before = this.situations.size
    // Count each fault separately, because nearly every run has a new combination of faults.
    for (const situation of situations) {
      const faults = parseActiveFaults(situation)
      for (const fault of faults.length === 0 ? ['no fault'] : faults)
        this.situations.add(`${fault}: ${parseMessageKind(situation)}`)
    }
    const isNew = this.situations.size > before
    if (isNew) knowledge.situations = [...this.situations]
    const gain = Number(isNew) + (count === 0 ? 0 : VIOLATION_GAIN / count)
    for (const trait of traits) knowledge.traits[trait]!.gain += gain
  }

  private estimatePromise(traits: readonly string[]): number {
    return traits.reduce((sum, trait) => {
      const { runs, gain } = this.knowledge.traits[trait] ?? { runs: 0, gain: 0 }
      return sum + (1 + gain) / (1 + runs)
    }, 0)
  }
}

export const listTraits = (run: RunRecord): readonly string[] => {
  const { workload, nodes, placement, rate, options, schedule } = run
  const { episodes } = schedule
  const setting = [
    `workload ${workload}`,
    `${nodes} nodes`,
    `placement ${placement}`,
    `rate ${rate}`,
    ...Object.entries(options).map(([name, value]) => `${name}=${value}`),
  ]
  const faults = episodes.flatMap((one, place) => [
    `${workload}, ${one.fault}`,
    describeEpisode(one),
    ...episodes
      .slice(place + 1)
      .filter((other) => (other.at ?? 0) < (one.at ?? 0) + one.for + NEAR_S)
      .map((other) => `${one.fault}, then ${other.fault}`),
  ])
  return [...new Set([...setting, ...faults])]
}

/** A fault that starts within this time of the previous fault's end hits the system while it recovers, s. */
const NEAR_S = 0.3

/** Describes an episode by its fault, its plan's keywords (`primary`, `isolate`) and whether it outlasts usual timeouts. */
const describeEpisode = ({ fault, plan, for: length }: PlannedEpisode): string => {
  const words = JSON.stringify(plan).match(/(?<=:")[a-z-]+(?=")/g) ?? []
  return `${length < NEAR_S ? 'short' : 'long'} ${fault}${words.length === 0 ? '' : ` (${words.join(', ')})`}`
}
