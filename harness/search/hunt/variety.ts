/**
 * Counts what a hunt has tried, and spreads its few runs over the workloads and options. Random draws would need many
 * runs to try two options together. This is greedy pairwise testing (Cohen et al., AETG, 1997).
 */
import { formatOption } from '../../../checkers/core/options.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import type { OptionTexts } from '../../plugin/options.ts'
import type { Random } from '../../plugin/random.ts'
import { findDefaultWorkload, supportedWorkloads } from '../../run/choose-workload.ts'
import { chooseRandomOptions, type Hunt } from './draw.ts'
import { findLeast } from './find-least.ts'

/** The options of a run are the most novel of this many draws. */
const OPTION_DRAWS = 16

export type Configuration = Pick<RunRecord, 'workload' | 'nodes' | 'options'>

/** The options that make a workload cheap. */
export const findLightOptions = (workload: string, { workloads }: Catalog): OptionTexts => {
  const declared = Object.entries(workloads.get(workload)!.options).filter(([, { light }]) => light !== undefined)
  return Object.fromEntries(declared.map(([name, option]) => [name, formatOption(option, option.light!)]))
}

export class Variety {
  /** The default workload comes first. */
  readonly workloads: readonly string[]
  /** The numbers of nodes, the usual one first. */
  readonly sizes: readonly number[]
  /** Whether the user and the system leave it to the hunt to try a single node. */
  readonly allowsOneNode: boolean
  /** Those whose last run without faults had no verdict. They get fewer runs. */
  readonly vainWorkloads = new Set<string>()

  /** @param tried may come from an earlier session. Its names are only compared, and never enter a run */
  constructor(
    private readonly hunt: Hunt,
    private readonly catalog: Catalog,
    readonly tried = new Map<string, number>(),
  ) {
    const system = requirePlugIn('system', catalog.systems, hunt.system)
    const first = hunt.workload ?? findDefaultWorkload(hunt.system, system, catalog, hunt)
    const others = hunt.workload === undefined ? supportedWorkloads(system, catalog, hunt) : []
    this.workloads = [...new Set([first, ...others])]
    const { sizes, dependencies } = system
    // Two workers of an application show all that three do, and cost less. A user's replicas may need a peer to work.
    const wanted = dependencies && sizes.allowed.includes(2) ? [2] : hunt.userSystem ? [3, 5] : [3, 1, 5]
    // Versions and images can be given by node, and then those nodes must exist.
    const isFixed = hunt.nodes || ![3, 5].includes(sizes.default) || `${hunt.systemVersion}${hunt.image}`.includes('=')
    const isPossible = (size: number) => sizes.allowed.includes(size) && (size > 1 || sizes.allowed.includes(3))
    const possible = isFixed ? [] : wanted.filter(isPossible)
    this.allowsOneNode = !isFixed && isPossible(1)
    this.sizes = possible.length > 0 ? possible : [hunt.nodes ?? sizes.default]
  }

  count(name: string): number {
    return this.tried.get(name) ?? 0
  }

  add(names: readonly string[], times = 1): void {
    for (const name of names) this.tried.set(name, this.count(name) + times)
  }

  /** Returns the item that has been taken least for its weight, and counts it. Each `purpose` has its own counts. */
  take<T extends string | number>(purpose: string, items: readonly T[], weigh = (_: T) => 1): T {
    const item = findLeast(items, (one) => (this.count(`${purpose} ${one}`) + 1) / weigh(one))
    this.add([`${purpose} ${item}`])
    return item
  }

  takeWorkload(purpose: string): string {
    return this.take(purpose, this.workloads, (name) => (this.vainWorkloads.has(name) ? 0.3 : 1))
  }

  /** Draws the options whose pairs of values have been tried least, and counts them. */
  takeOptions(workload: string, chance: Random, wanted: OptionTexts = {}): OptionTexts {
    const candidates = Array.from({ length: OPTION_DRAWS }, (_, nth) => ({
      ...chooseRandomOptions(this.hunt, workload, chance.fork(`options ${nth}`), this.catalog),
      ...wanted,
    }))
    const options = findLeast(candidates, (options) => {
      const pairs = this.listPairs({ workload, options })
      return -pairs.reduce((novelty, pair) => novelty + 1 / (1 + this.count(pair)), 0) / (pairs.length || 1)
    })
    this.add(this.listPairs({ workload, options }))
    return options
  }

  listPairs({ workload, options }: Omit<Configuration, 'nodes'>): readonly string[] {
    const drawn = Object.entries(options).filter(([name]) => !Object.hasOwn(this.hunt.options, name))
    const values = drawn.map((option) => option.join('=')).toSorted()
    return values.flatMap((one, place) => values.slice(place).map((other) => `${workload} ${one} ${other}`))
  }
}
