/**
 * Chooses the seeds of a campaign. Planning a run takes a hundredth of the time for playing it, so the chooser plans several and
 * takes the most promising. A run has traits: its workload, its pairs of faults, their targets. A trait is promising if few runs
 * had it, or if those runs found something. This is adaptive random testing (Chen, Leung and Mak, 2004) with the rewards of a
 * bandit. Each run still depends on its seed alone, so `schism hunt --seeds` repeats it.
 */
import type { CampaignRecord } from '../../results/campaign.ts'
import type { RunRecord } from '../../results/run.ts'
import type { PlannedEpisode } from '../../results/schedule.ts'
import { faultsIn, messageKindOf } from '../judge/situations.ts'

export type Knowledge = Pick<CampaignRecord, 'nextSeed' | 'traits' | 'situations'>

/** Seeds among which one is chosen. */
const CANDIDATES = 8
/** One of so many runs takes the next seed as it is, so that no kind of run is left out for good. */
const UNCHOSEN = 8
/** What a run gains with a violation that is new, compared with one that reaches a new situation. */
const VIOLATION_GAIN = 10

export class SeedChooser {
  private readonly situations: Set<string>
  private chosen = 0

  /**
   * @param knowledge is updated in place
   * @param listTraitsOf the traits of a seed's run
   */
  constructor(
    private readonly knowledge: Knowledge,
    private readonly listTraitsOf: (seed: number) => readonly string[],
  ) {
    this.situations = new Set(knowledge.situations)
  }

  /** Chooses the next seed, and counts its traits as tried. */
  choose(): { readonly seed: number; readonly traits: readonly string[] } {
    const { knowledge } = this
    const length = ++this.chosen % UNCHOSEN === 0 ? 1 : CANDIDATES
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

  /** @param count how many runs have shown this run's violation so far; 0 if it has none */
  learn(traits: readonly string[], situations: readonly string[], count: number): void {
    const { knowledge } = this
    const before = this.situations.size
    // Whole combinations of faults are new too often to guide anything.
    for (const situation of situations) {
      const faults = faultsIn(situation)
      for (const fault of faults.length === 0 ? ['no fault'] : faults)
        this.situations.add(`${fault}: ${messageKindOf(situation)}`)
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
    ...[`workload ${workload}`, `${nodes} nodes`, `placement ${placement}`, `rate ${rate}`],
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

/** A fault that begins so soon after another one meets the system while it recovers, s. */
const NEAR_S = 0.3

/** The fault with the words of its plan, such as `primary` or `isolate`, and whether it outlasts usual timeouts. */
const describeEpisode = ({ fault, plan, for: length }: PlannedEpisode): string => {
  const words = JSON.stringify(plan).match(/(?<=:")[a-z-]+(?=")/g) ?? []
  return `${length < NEAR_S ? 'short' : 'long'} ${fault}${words.length === 0 ? '' : ` (${words.join(', ')})`}`
}
