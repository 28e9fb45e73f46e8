/**
 * The systematic search of a hunt on virtual time. It lets an `Explorer` search each sampled configuration. All
 * their runs wait in one agenda, so that the likeliest come first whatever the budget.
 */

import { pluralize } from '../../../results/report/text.ts'
import type { RunRecord } from '../../../results/run.ts'
import { backends } from '../../backends/index.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { Recording } from '../../plugin/recording.ts'
import { buildTopology } from '../../run/schedule/topology.ts'
import { type Hunt, possibleFaults } from '../hunt/draw.ts'
import { RESTART_ABILITIES } from '../hunt/knowledge.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import { SweepQueue, type UnitCoverage } from './agenda.ts'
import { SLOWING_FAULTS } from './busy-runs.ts'
import { Explorer } from './explorer.ts'
import { RESTART } from './orders.ts'

const MAX_CONFIGURATIONS = 12
/** Is added to the ranks of each further configuration. */
const CONFIGURATION_RANK = 0.3

/** Returns the faults that a hunt can search systematically. */
const listSweptFaults = (hunt: Hunt, catalog: Catalog): ReadonlyMap<string, Fault> => {
  const names = [...catalog.faults].flatMap(([name, { listPoints }]) => (listPoints ? [name] : []))
  return new Map(keepPossible(names, hunt, catalog).map((name) => [name, catalog.faults.get(name)!]))
}

const keepPossible = (names: readonly string[], hunt: Hunt, catalog: Catalog): readonly string[] => {
  const system = requirePlugIn('system', catalog.systems, hunt.system)
  const faults = names.filter((name) => hunt.faults?.includes(name) ?? true)
  // Random runs spare the disks of programs, and of clusters in which a node has none. A recording shows which nodes
  // use theirs.
  const abilities = [...(hunt.abilities ?? []), ...RESTART_ABILITIES]
  const possible = possibleFaults({ ...hunt, abilities, faults }, system, catalog)
  return faults.filter((name) => possible.includes(name))
}

export class Sweep {
  private readonly agenda = new SweepQueue()
  private readonly faults: ReadonlyMap<string, Fault>
  private configurations = 0

  constructor(
    private readonly hunt: Hunt,
    private readonly catalog: Catalog,
  ) {
    this.faults = listSweptFaults(hunt, catalog)
  }

  /** Adds the runs that follow from a run without faults. */
  explore(sample: RunRecord, recording: Recording): void {
    const { hunt, catalog, agenda, faults } = this
    if (faults.size === 0 || this.configurations === MAX_CONFIGURATIONS) return
    new Explorer({
      sample,
      faults,
      otherFaults: keepPossible([...SLOWING_FAULTS, RESTART], hunt, catalog),
      topology: buildTopology(requirePlugIn('system', catalog.systems, hunt.system), sample.nodes, hunt.systemVersion),
      catalog,
      agenda,
      rank: CONFIGURATION_RANK * this.configurations++,
    }).begin(recording)
  }

  /** Returns the likeliest run, or says why there is none now. The runs under way may still add some. */
  next(): ChosenRun | string {
    if (!backends[this.hunt.backend].recordsEvents) return 'it needs virtual time'
    if (this.faults.size === 0) return 'it needs the fault request, syscall or lose-unsynced'
    const task = this.agenda.take()
    if (task === undefined) return 'no sample has shown an untried request or sync so far'
    return { run: task.plan(), isSmall: true, learn: (result) => void task.learn(result) }
  }

  measure(): readonly UnitCoverage[] {
    return this.agenda.measure()
  }
}

/**
 * Says what a systematic search has covered, with one line for each unit.
 * @example '  34 kinds of requests: 34 lost, 30 answered in vain; 12 runs left'
 */
export const describeSweep = (units: readonly UnitCoverage[]): readonly string[] =>
  units.map(({ unit, places, tried, left }) => {
    const [noun = '', ...rest] = unit.split(' of ')
    const plurals = rest.map((one) => (/ |s$/.test(one) ? one : `${one}s`))
    const name = [pluralize(places, noun), ...plurals].join(' of ')
    const ways = Object.entries(tried).map(([way, count]) => `${count} ${way}`)
    return `  ${name}: ${ways.join(', ') || 'none tried'}; ${left === 0 ? 'none left' : `${pluralize(left, 'run')} left`}`
  })
