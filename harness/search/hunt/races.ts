/**
 * The runs of a hunt that look for data races. Only a run shows whether a node has threads of native code, so these
 * runs begin after the first one that has seen any. Each has busy clients and one fault, `preempt`, from its start to
 * its end.
 */
import type { RunRecord } from '../../../results/run.ts'
import type { ExecutedCodeInfo } from '../../backends/controls.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import { planRun } from '../../run/plan.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import { buildTopology } from '../../run/schedule/topology.ts'
import { drawRun, type Hunt } from './draw.ts'
import { isReplicated } from './knowledge.ts'
import type { RunChooser } from './search.ts'

const FAULT = 'preempt'
/**
 * How many other runs come between two turns. A database or a broker has seen far more tests than the user's own code.
 */
const OTHER_RUNS = { own: 1, installed: 9 }
/** A race needs a second call to arrive during a pause. */
const LOAD = { rate: 100, concurrency: 10 }

/**
 * The lengths of the runs of one turn, as shares of the usual length. Code that runs only once, such as a lazy
 * initialization, gets one chance in each run. So every other turn has several short runs.
 */
const TURNS = [[1], [0.1, 0.1, 0.1, 0.1]]

/** Each call to a replicated system costs several messages, so its one run is short. */
const SHARE_OF_REPLICAS = 0.15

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

/** Returns a chooser that puts such runs between those of `others`. */
export const withRaceRuns = (others: RunChooser, hunt: Hunt, takeSeed: () => number, catalog: Catalog): RunChooser => {
  if (
    !hunt.abilities?.includes('preemption') ||
    hunt.faults?.includes(FAULT) === false ||
    hunt.withoutFaults?.includes(FAULT)
  )
    return others
  const threaded = new Map<string, ExecutedCodeInfo['threaded'][number]>()
  const planned = new WeakSet<RunRecord>()
  const shares: number[] = []
  let [turns, otherRuns] = [0, 0]
  let isFutile = false
  // Replicas fail over far more often than they race.
  const isBusyOtherwise = isReplicated(hunt, requirePlugIn('system', catalog.systems, hunt.system))
  return {
    ...others,
    next: () => {
      if (isFutile) return others.next()
      const own = [...threaded.values()].filter(({ isOwn }) => isOwn)
      if (
        threaded.size > 0 &&
        otherRuns >= (own.length > 0 && !isBusyOtherwise ? OTHER_RUNS.own : OTHER_RUNS.installed)
      ) {
        const turn = TURNS[own.length > 0 ? turns++ % TURNS.length : 0]!
        shares.push(...(isBusyOtherwise ? [SHARE_OF_REPLICAS] : turn))
        otherRuns = 0
      }
      const share = shares.shift()
      if (share === undefined) {
        otherRuns++
        return others.next()
      }
      const nodes = (own.length > 0 ? own.map(({ node }) => node) : [...threaded.keys()]).sort()
      const run = planRaceRun(hunt, { seed: takeSeed(), nodes, share }, catalog)
      planned.add(run)
      return run
    },
    learn: (run, result) => {
      for (const one of result.code?.threaded ?? []) if (!threaded.get(one.node)?.isOwn) threaded.set(one.node, one)
      if (!planned.has(run)) return others.learn(run, result)
      // The supervisor finds no places in some programs, such as those of an old Go.
      if (result.activity && result.activity.faults[FAULT] === undefined) isFutile = true
    },
  }
}
