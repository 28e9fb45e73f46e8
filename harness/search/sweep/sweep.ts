/**
 * The systematic search of a hunt on virtual time. It lets an `Explorer` search each sampled configuration. All
 * their runs wait in one agenda, so that the likeliest come first whatever the budget.
 */
import { pluralize } from '../../../results/report/text.ts'
import type { RunRecord } from '../../../results/run.ts'
import { backends } from '../../backends/index.ts'
import type { Recording } from '../../plugin/recording.ts'
import type { Knowledge } from '../hunt/knowledge.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import { SweepQueue, type UnitCoverage } from './agenda.ts'
import { Explorer } from './explorer.ts'

const MAX_CONFIGURATIONS = 12

export class Sweep {
  readonly agenda = new SweepQueue()
  private readonly faults: readonly string[]
  private configurations = 0

  constructor(private readonly knowledge: Knowledge) {
    const { faults } = knowledge.catalog
    this.faults = [...faults.keys()].filter((name) => faults.get(name)!.listPoints && knowledge.mayPlace(name))
  }

  /** Adds the runs that follow from a run without faults. */
  explore(sample: RunRecord, recording: Recording): void {
    const { knowledge, agenda, faults } = this
    if (faults.length > 0 && this.configurations < MAX_CONFIGURATIONS)
      new Explorer({ sample, recording, faults, knowledge, agenda, nth: this.configurations++ }).begin()
  }

  /** Returns the likeliest run, or says why there is none now. The runs under way may still add some. */
  next(): ChosenRun | string {
    if (!backends[this.knowledge.hunt.backend].recordsEvents) return 'it needs virtual time'
    if (this.faults.length === 0) return 'it needs the fault request, syscall or lose-unsynced'
    const task = this.agenda.take()
    if (task === undefined) return 'no sample has shown an untried request or sync so far'
    return { run: task.plan(), isSmall: true, learn: task.learn }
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
