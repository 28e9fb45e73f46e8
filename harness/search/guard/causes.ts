/**
 * Decides whether two violations have the same cause. They must break the same rule, nothing may contradict it, and
 * there must be evidence for it:
 *
 * | violation              | evidence                                                                              |
 * | ---------------------- | ------------------------------------------------------------------------------------- |
 * | a crash, an assertion  | the same place or the same message                                                    |
 * | a race of a visit      | the same steps, and no further wrong field                                            |
 * | of an application      | the same action or wrong fields, and the same disturbed request (`disturbance.ts`)    |
 * | any other              | the same action or lost change of a file, and all kinds of faults of the earlier one |
 *
 * In a storage engine, a read of garbage after a fault of the disk breaks several rules at once. They all count as that
 * read.
 */

import { visitRules } from '../../../checkers/rules/visits.ts'
import type { FoundAnomaly } from '../../../results/contracts/run.ts'
import { backends } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import type { Executor, RunResult } from '../../executor/executor.ts'
import { makeSearchJob, toBranchJob } from '../../executor/job.ts'
import { withoutFaults } from '../../experiments/control.ts'
import { ask, type Experiment, Experiments } from '../../experiments/experiments.ts'
import { toTimeline } from '../minimize/timeline.ts'
import type { Violation } from '../minimize/violation.ts'
import { choosePolicy } from '../policy/choose.ts'
import { type Disturbance, findDisturbance, isSameDisturbance, isSmall } from './disturbance.ts'
import {
  compareFailures,
  compareLosses,
  coversFields,
  describeCause,
  hasActions,
  listFaultKinds,
  overlap,
} from './symptoms.ts'

/** A checker reports this anomaly when it cannot be more specific. */
const GENERIC_ANOMALY = 'nonlinearizable'

export type BrokenRule = Pick<FoundAnomaly, 'checker' | 'type'>

/** `alike`: nothing tells them apart, and nothing shows that they are the same. */
export type Likeness = 'same' | 'alike' | 'different'

export const isSameRule = (one: BrokenRule, other: BrokenRule): boolean =>
  one.checker === other.checker && (one.type === other.type || [one.type, other.type].includes(GENERIC_ANOMALY))

const toLikeness = (evidence: boolean | undefined): Likeness =>
  evidence === undefined ? 'alike' : evidence ? 'same' : 'different'

interface ExperimentContext {
  readonly executor: Pick<Executor, 'run'>
  readonly catalog: Catalog
  readonly signal: AbortSignal
}

const listBrokenRules = ({ verdict }: RunResult): readonly BrokenRule[] =>
  verdict.anomalies.map(({ checker, type }) => ({ checker, type }))

export class Causes {
  private readonly experiments = new Experiments<RunResult>()

  constructor(private readonly context: ExperimentContext) {}

  /** Compares one anomaly of a later violation with all of an earlier violation. */
  async compare(earlier: Violation, later: Violation, anomaly = later.anomaly): Promise<Likeness> {
    const isDamaged =
      choosePolicy(later.run, this.context.catalog).readsDamagedFiles && this.listFaultClasses(later).includes('disk')
    const isItsGarbage = ({ type, ops }: FoundAnomaly): boolean =>
      isDamaged === true && type === 'garbage-read' && ops.some((op) => anomaly.ops.includes(op))
    const symptoms = [anomaly, ...later.result.verdict.anomalies.filter(isItsGarbage)]
    let best: Likeness = 'different'
    for (const one of earlier.result.verdict.anomalies.filter(({ checker }) => checker === anomaly.checker))
      for (const other of symptoms.filter((symptom) => isSameRule(one, symptom))) {
        const likeness = await this.compareAnomalies({ ...earlier, anomaly: one }, { ...later, anomaly: other })
        if (likeness === 'same') return likeness
        if (likeness === 'alike') best = likeness
      }
    return best
  }

  findDisturbance(violation: Violation): Promise<Disturbance | undefined> {
    return this.conduct(findDisturbance(violation, this.context.catalog))
  }

  /** Whether a run is valid without its faults. A delay does not count, if two calls may race. */
  async needsItsFaults(violation: Violation): Promise<boolean | undefined> {
    const { faults, schedule } = violation.run
    const mayRace = new Set(schedule.calls?.map(({ thread }) => thread)).size !== 1
    const declared = faults.map((name) => this.context.catalog.faults.get(name)!)
    if (declared.every(({ effects, onlyDelays }) => effects?.slows || (mayRace && onlyDelays))) return false
    if (await this.showsWithout(violation, this.listFaultKinds(violation))) return false
    // A large run may miss a race by chance.
    return isSmall(violation.run) || undefined
  }

  /** Whether the run still breaks its rule without these kinds of faults. */
  async showsWithout(violation: Violation, kinds: readonly string[]): Promise<boolean> {
    const whole = isSmall(violation.run) ? violation.run : toTimeline(violation, 'planned')
    const run = withoutFaults(
      { ...whole, lenientFaults: true },
      (one) => !!overlap(listFaultKinds([one], this.context.catalog), kinds),
    )
    const broken = await this.conduct(ask({ run, purpose: 'the same run without some faults', read: listBrokenRules }))
    return broken.some((one) => isSameRule(one, violation.anomaly))
  }

  private conduct<Conclusion>(experiment: Experiment<RunResult, Conclusion>): Promise<Conclusion> {
    const { executor, signal } = this.context
    return this.experiments.conduct(experiment, (run) => {
      const whole = { ...makeSearchJob(run), keep: 'never', isPlanned: true } as const
      return executor.run(backends[run.backend].recordsEvents ? toBranchJob(run, true) : whole, signal)
    })
  }

  private async compareAnomalies(earlier: Violation, later: Violation): Promise<Likeness> {
    const one = describeCause(earlier, earlier.anomaly, this.context.catalog)
    const other = describeCause(later, later.anomaly, this.context.catalog)
    const actions = overlap(one.actions, other.actions)
    // Which of two racing calls wins decides the direction.
    if (later.anomaly.type === visitRules.race.name)
      return toLikeness(
        actions && `${one.actions}` === `${other.actions}` && coversFields(one, other, ({ path }) => path),
      )
    const [failure, fields] = [compareFailures(one, other), coversFields(one, other)]
    const classes = this.listFaultClasses(later)
    if (failure === false || fields === false || !this.listFaultClasses(earlier).every((one) => classes.includes(one)))
      return 'different'
    if (failure) return 'same'
    const kinds = this.listFaultKinds(earlier)
    // Several actions may share the code that has failed, such as a job in the background.
    const subject = hasActions(later) ? (fields ?? actions) : compareLosses(one, other)
    // One bug of replicas often loses any kind of write.
    if (subject === false) return hasActions(later) || later.run.nodes === 1 ? 'different' : 'alike'
    if (kinds.length === 0) {
      const needsFaults = await this.needsItsFaults(later)
      return needsFaults ? 'different' : toLikeness((needsFaults === false && subject) || undefined)
    }
    const first = await this.findDisturbance(earlier)
    const second = first && (await this.findDisturbance(later))
    if (first && second) {
      const isLoss = other.fields?.every(({ amount }) => amount === 'too-little') ?? false
      return toLikeness(isSameDisturbance(first, second, isLoss))
    }
    const hasItsFaults = kinds.every((kind) => this.listFaultKinds(later).includes(kind))
    return subject && hasItsFaults && actions !== false && !first ? 'same' : 'alike'
  }

  private listFaultKinds({ run }: Violation): readonly string[] {
    return listFaultKinds(run.schedule.episodes, this.context.catalog)
  }

  /** Faults of one class often show the same bug, as a partition and a kill do. */
  private listFaultClasses(violation: Violation): readonly string[] {
    const classes = { volume: 'disk', files: 'disk', clock: 'clock', membership: 'membership' }
    return this.listFaultKinds(violation).map((fault) => {
      const { needs, acts } = this.context.catalog.faults.get(fault)!
      const found = Object.entries(classes).find(([need]) => needs.some((one) => one === need))
      return found?.[1] ?? (acts === 'disk' ? 'disk' : 'outage')
    })
  }
}
