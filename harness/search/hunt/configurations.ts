/**
 * Short runs without faults: first one of each workload and size, and then of the pairs of options that are left. Many
 * bugs need only the right configuration. These samples are also the starting points of the systematic search.
 */
import type { RunRecord } from '../../../results/run.ts'
import { MAX_SEED } from '../../../results/run-parameters.ts'
import { backends } from '../../backends/index.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import type { Recording } from '../../plugin/recording.ts'
import { planRun } from '../../run/plan.ts'
import { drawRun, type Hunt } from './draw.ts'
import type { ChosenRun } from './scheduler.ts'
import { listPossibleSizes, PairwiseSampler } from './variety.ts'

/** About 120 calls, from which the systematic search takes its own. */
const SAMPLE = { timeLimitS: 3, rate: 40 }
const MIN_CLIENTS = 5

type Configuration = Pick<RunRecord, 'workload' | 'nodes' | 'options'>

export class ConfigurationSampler {
  private readonly variety: PairwiseSampler
  private readonly usualSize: number
  private readonly basics: Omit<Configuration, 'options'>[]
  private readonly basicCount: number
  private isOver = false

  /**
   * @param firstSeed that of the first sample. The others have the next ones
   * @param count the number of samples so far, with those of earlier sessions
   */
  constructor(
    private readonly hunt: Hunt,
    private readonly catalog: Catalog,
    private readonly firstSeed: number,
    private readonly onRecorded: (sample: RunRecord, recording: Recording) => void,
    public count = 0,
  ) {
    const system = requirePlugIn('system', catalog.systems, hunt.system)
    this.variety = new PairwiseSampler(hunt, catalog)
    const { workloads } = this.variety
    // Two workers of an application show all that three do, and cost less. A user's replicas may need a peer to work.
    const isApplication = system.dependencies !== undefined && system.sizes.allowed.includes(2)
    const [usual, ...others] = isApplication
      ? [hunt.nodes ?? Math.min(2, system.sizes.default)]
      : listPossibleSizes(hunt, system, hunt.userSystem === undefined ? [3, 1, 5] : [3, 5])
    this.usualSize = usual!
    const basics = [
      ...workloads.map((workload) => ({ workload, nodes: usual! })),
      ...others.map((nodes) => ({ workload: workloads[0]!, nodes })),
    ]
    this.basics = basics.map((_, nth) => basics[(count + nth) % basics.length]!)
    this.basicCount = basics.length
  }

  /** Whether a workload or a size has had no run yet. */
  get hasUntriedBasics(): boolean {
    return this.count < this.basicCount
  }

  next(): ChosenRun | string {
    if (!backends[this.hunt.backend].recordsEvents) return 'it needs virtual time'
    const seed = (this.firstSeed + this.count) % (MAX_SEED + 1)
    const configuration = this.choose(seed)
    if (configuration === undefined) return 'each workload and size has had a run'
    this.count++
    this.variety.add(configuration)
    const run = this.plan(configuration, seed)
    return { run, isSmall: true, learn: ({ recording }) => recording && this.onRecorded(run, recording) }
  }

  private choose(seed: number): Configuration | undefined {
    const basic = this.basics.shift()
    if (basic !== undefined) return { ...basic, options: this.variety.chooseOptions(basic.workload, seed) }
    const untried = this.isOver ? undefined : this.variety.findUntried(seed)
    this.isOver = untried === undefined
    return untried && { ...untried, nodes: this.usualSize }
  }

  private plan(configuration: Configuration, seed: number): RunRecord {
    const { catalog } = this
    // In so short a run, the first election and the final reads would weigh too much for these goals.
    const { expectLatency, expectMessagesPerOp, expectAvailability, ...hunt } = this.hunt
    const concurrency = Math.max(MIN_CLIENTS, configuration.nodes)
    const usual = { rate: SAMPLE.rate, placement: 'spread', concurrency } as const
    const { quietTimeS: _, ...drawn } = drawRun({ ...usual, ...hunt, ...configuration }, seed, catalog)
    const timeLimitS = Math.max(1, (SAMPLE.timeLimitS * SAMPLE.rate) / Math.max(drawn.rate, SAMPLE.rate / 10))
    return planRun({ ...drawn, timeLimitS, schedule: { episodes: [] } }, catalog)
  }
}
