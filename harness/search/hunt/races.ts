/**
 * The runs of a hunt that look for data races. Only a run shows whether a node has threads of native code, so these
 * runs begin after the first one that has seen any. Each has busy clients and one fault, `preempt`, from its start to
 * its end.
 */
import type { RunRecord } from '../../../results/run.ts'
import type { ExecutedCodeInfo } from '../../backends/controls.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import type { RunResult } from '../../executor/executor.ts'
import { planRun } from '../../run/plan.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import { buildTopology } from '../../run/schedule/topology.ts'
import { drawRun, type Hunt } from './draw.ts'
import { isReplicated } from './knowledge.ts'

const FAULT = 'preempt'
/** A race needs a second call to arrive during a pause. */
const LOAD = { rate: 100, concurrency: 10 }

/**
 * The lengths of the runs in turn, as shares of the usual length. Code that runs only once, such as a lazy
 * initialization, gets one chance in each run. So most runs are short.
 */
const LENGTHS = [1, 0.1, 0.1, 0.1, 0.1]

/** The length for replicas, where each call costs several messages, and for well-tested servers such as a database. */
const SHORT_LENGTH = 0.15

interface RaceRun {
  readonly seed: number
  readonly nodes: readonly string[]
  readonly share: number
}

const planRaceRun = (hunt: Hunt, { seed, nodes, share }: RaceRun, catalog: Catalog): RunRecord => {
  const { quietTimeS = 0 } = hunt
  const faultS = roundSeconds(share * (hunt.timeLimitS - quietTimeS))
  const chance = random(seed).fork('races')
  const placement = chance.pick(['spread', 'together'] as const)
  const run = drawRun({ ...LOAD, placement, ...hunt, timeLimitS: faultS + quietTimeS }, seed, catalog)
  const topology = buildTopology(requirePlugIn('system', catalog.systems, hunt.system), run.nodes)
  const drawn = requirePlugIn('fault', catalog.faults, FAULT).plan(topology, chance, 0) as object
  // The run that has shown the threads may have had more nodes.
  const targets = nodes.filter((node) => run.members.some(({ name }) => name === node))
  const plan = { ...drawn, ...(targets.length > 0 && { targets }) }
  const episode = { at: 0, for: faultS, fault: FAULT, plan }
  return planRun({ ...run, schedule: { episodes: [episode] } }, catalog)
}

export class RacePlanner {
  private readonly threaded = new Map<string, ExecutedCodeInfo['threaded'][number]>()
  private lastRun: RunRecord | undefined
  private runs = 0
  private isFutile = false

  constructor(
    private readonly hunt: Hunt,
    private readonly catalog: Catalog,
  ) {}

  /** Returns a run, or says why there is none. */
  plan(seed: number): RunRecord | string {
    const { hunt, catalog, threaded } = this
    if (!hunt.abilities?.includes('preemption')) return 'it needs virtual time'
    if (hunt.faults?.includes(FAULT) === false || hunt.withoutFaults?.includes(FAULT))
      return `it needs the fault ${FAULT}`
    if (threaded.size === 0) return 'no full run has shown threads of native code'
    if (this.isFutile) return 'the threads have no place to pause at'
    const own = [...threaded.values()].flatMap(({ node, isOwn }) => (isOwn ? node : []))
    const isShort = own.length === 0 || isReplicated(hunt, requirePlugIn('system', catalog.systems, hunt.system))
    const share = isShort ? SHORT_LENGTH : LENGTHS[this.runs++ % LENGTHS.length]!
    this.lastRun = planRaceRun(
      hunt,
      { seed, nodes: (own.length > 0 ? own : [...threaded.keys()]).sort(), share },
      catalog,
    )
    return this.lastRun
  }

  /** Gets the results of all full runs. */
  learn(run: RunRecord, { code, activity }: RunResult): void {
    for (const one of code?.threaded ?? []) if (!this.threaded.get(one.node)?.isOwn) this.threaded.set(one.node, one)
    // The supervisor finds no places in some programs, such as those of an old Go.
    if (run === this.lastRun && activity && activity.faults[FAULT] === undefined) this.isFutile = true
  }
}
