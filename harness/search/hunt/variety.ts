/**
 * Spreads the few runs of a hunt of a real system over its workloads and options. Random draws would need many runs to
 * try a given workload with a given option, or two options together. This is greedy pairwise testing (Cohen et al.,
 * AETG, 1997).
 */
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import type { OptionTexts } from '../../plugin/options.ts'
import type { System } from '../../plugin/system.ts'
import { findDefaultWorkload, supportedWorkloads } from '../../run/choose-workload.ts'
import { chooseRandomOptions, type Hunt } from './draw.ts'

/** The options of a run are the most novel of this many draws. */
const OPTION_DRAWS = 16

interface Choice {
  readonly workload: string
  readonly options: OptionTexts
}

export class PairwiseSampler {
  /** The number of runs with each workload, and with each pair of values. */
  private readonly runs = new Map<string, number>()
  /** The default workload comes first. */
  readonly workloads: readonly string[]

  constructor(
    private readonly hunt: Hunt,
    private readonly catalog: Catalog,
  ) {
    const system = requirePlugIn('system', catalog.systems, hunt.system)
    const first = hunt.workload ?? findDefaultWorkload(hunt.system, system, catalog, hunt)
    const others = hunt.workload === undefined ? supportedWorkloads(system, catalog, hunt) : []
    this.workloads = [...new Set([first, ...others])]
  }

  /** Returns the workload with the fewest runs; of several, the first. */
  chooseWorkload(workloads = this.workloads): string {
    return findLeast(workloads, (name) => this.countRuns(name))
  }

  /** Draws the options whose pairs of values have been tried least. */
  chooseOptions(workload: string, seed: number): OptionTexts {
    const candidates = Array.from({ length: OPTION_DRAWS }, (_, nth) =>
      chooseRandomOptions(this.hunt, workload, random(seed).fork(`options ${nth}`), this.catalog),
    )
    const scoreNovelty = (options: OptionTexts): number =>
      listPairs({ workload, options }).reduce((sum, pair) => sum + 1 / (1 + this.countRuns(pair)), 0)
    return findLeast(candidates, (options) => -scoreNovelty(options))
  }

  /** Draws a workload and options with a pair of values that no run has had. Undefined if it finds none. */
  findUntried(seed: number): Choice | undefined {
    for (const workload of this.workloads.toSorted((a, b) => this.countRuns(a) - this.countRuns(b))) {
      const choice = { workload, options: this.chooseOptions(workload, seed) }
      if (listPairs(choice).some((pair) => this.countRuns(pair) === 0)) return choice
    }
    return undefined
  }

  /** Counts a planned run. */
  add(run: Choice): void {
    for (const key of [run.workload, ...listPairs(run)]) this.runs.set(key, this.countRuns(key) + 1)
  }

  private countRuns(key: string): number {
    return this.runs.get(key) ?? 0
  }
}

/** Returns those of the wanted numbers of nodes that the hunt may use, or else its only one. */
export const listPossibleSizes = (hunt: Hunt, { sizes }: System, wanted: readonly number[]): readonly number[] => {
  const { nodes, systemVersion = '', image = '' } = hunt
  // Versions and images can be given by node, and then those nodes must exist.
  const isFixed = nodes !== undefined || ![3, 5].includes(sizes.default) || `${systemVersion}${image}`.includes('=')
  const possible = isFixed ? [] : wanted.filter((size) => sizes.allowed.includes(size))
  return possible.length > 0 ? possible : [nodes ?? sizes.default]
}

const listPairs = ({ workload, options }: Choice): readonly string[] => {
  const values = [
    workload,
    ...Object.entries(options)
      .map((option) => option.join('='))
      .toSorted(),
  ]
  return values.flatMap((one, place) => values.slice(place + 1).map((other) => `${one} ${other}`))
}

const findLeast = <T>(items: readonly T[], measure: (item: T) => number): T =>
  items.reduce((least, item) => (measure(item) < measure(least) ? item : least))
