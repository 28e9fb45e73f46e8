/**
 * Decides whether two violations have the same cause. They do if all of this holds:
 *
 * 1. They break the same rule in the same way. For a crash, the service and its last words are the same.
 * 2. Their proofs share an action, if both name actions of a test file. In a visit, the same wrong field also does.
 * 3. The later run has each class of faults that the earlier one has: outages, disks, clocks, membership. If that has
 *    none, the later one needs no fault either.
 * 4. Their faults disturb a common request, if both disturb any. An experiment shows that: the run is repeated without
 *    its faults. A request is *disturbed* if a fault has hit it, or if it writes and was sent another number of times.
 *
 * Two races of a visit have the same cause if the same steps race, wherever one of them was held. But one that only
 * changes an answer must not hide one that damages the data. In a storage engine, a read of garbage after a fault of
 * the disk breaks several rules at once. They all count as that read.
 *
 * Example: a lost answer to `POST /charges` makes a worker send it again, and so does a kill at the next `UPDATE`. That
 * is one cause. A lost answer to `POST /fees`, after which only that request is repeated, is another one.
 */
import { READS_AGREE, visitRules } from '../../../checkers/rules/visits.ts'
import { testsProgram } from '../../../results/backends.ts'
import type { FoundAnomaly, RunRecord } from '../../../results/run.ts'
import { tally } from '../../../results/tally.ts'
import { backends } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import { maskIds } from '../../base/mask-ids.ts'
import type { Executor } from '../../executor/executor.ts'
import type { SentRequest } from '../../plugin/capabilities/requests.ts'
import { toBranchJob } from '../loop/search.ts'
import { findProofCalls, withCalls } from '../minimize/reductions.ts'
import { toTimeline } from '../minimize/timeline.ts'
import type { Violation } from '../minimize/violation.ts'

/** A checker reports this anomaly when it cannot be more specific. */
const GENERIC_ANOMALY = 'nonlinearizable'
/** With more calls, the counts of all requests differ. */
const MAX_CALLS = 12
/** A request that is sent more often than this, and twice more for each call, is a poll. */
const MAX_COUNT = 8

export const SLOWING_FAULTS = ['slow', 'disk-slow']
const HOLDING_FAULTS = ['request:delay', 'request:delay-answer', 'syscall:hold']

export type BrokenRule = Pick<FoundAnomaly, 'checker' | 'type'>

export const isSameRule = (one: BrokenRule, other: BrokenRule): boolean =>
  one.checker === other.checker && (one.type === other.type || [one.type, other.type].includes(GENERIC_ANOMALY))

const mayOverlap = (some: readonly string[], others: readonly string[]): boolean =>
  some.length === 0 || others.length === 0 || some.some((one) => others.includes(one))

/** Only virtual time knows the function of a crash, older findings lack it, and a new build may rename it. */
const CRASH_SITE = /^(\S+ ended with (?:SIG\w+|exit code \d+))(?: after SIG\w+)? in .*?(?= at \d)/

/** The service, the exit code and the last log line, without numbers and folders. */
export const nameCrash = (summary: string): string =>
  maskIds(
    summary
      .replace(CRASH_SITE, '$1')
      .replace(/; (?!its log says).*/, '')
      .replaceAll(/\S*\//g, ''),
  ).replaceAll(/-?#/g, '')

const isSmall = ({ schedule: { calls } }: RunRecord): boolean => calls !== undefined && calls.length <= MAX_CALLS

const withoutFaults = (run: RunRecord): RunRecord => ({
  ...run,
  faults: [],
  schedule: { ...run.schedule, episodes: [] },
})

const listSubjects = ({ calls, run }: Violation, { type, summary, ops }: FoundAnomaly): readonly string[] => {
  if (type === 'crash') return [nameCrash(summary)]
  const powerFailure = run.schedule.episodes.find(({ fault }) => fault === 'lose-unsynced')
  // It also loses what earlier steps have written, so the last step says nothing about the cause.
  if (powerFailure && Object.hasOwn(visitRules, type)) return [`the disk of ${Object(powerFailure.plan).targets}`]
  const actions = calls.flatMap(({ index, f, choices }) => (choices && ops.includes(index) ? f : []))
  if (type === visitRules.race.name) return [`${[...new Set(actions)].sort()} ${summary.endsWith(READS_AGREE)}`]
  // Several steps may share the code that has failed, such as a job in the background.
  const field = Object.hasOwn(visitRules, type) && /\. Compared with [a-z ]+, (\S+)/.exec(summary)?.[1]
  return field ? [...actions, `the field ${field}`] : actions
}

export class Causes {
  private readonly disturbed = new WeakMap<RunRecord, Promise<readonly string[]>>()

  constructor(
    private readonly context: {
      readonly executor: Pick<Executor, 'run'>
      readonly catalog: Pick<Catalog, 'faults'>
      readonly signal: AbortSignal
    },
  ) {}

  /** Whether one anomaly of a later violation has the cause of an earlier violation. */
  async explains(earlier: Violation, later: Violation, anomaly = later.anomaly): Promise<boolean> {
    const classes = this.listFaultClasses(later)
    const isDamaged = testsProgram(later.run) && later.run.nodes === 1 && classes.includes('disk')
    const isItsGarbage = ({ type, ops }: FoundAnomaly): boolean =>
      isDamaged && type === 'garbage-read' && ops.some((op) => anomaly.ops.includes(op))
    const symptoms = [anomaly, ...later.result.verdict.anomalies.filter(isItsGarbage)]
    const isAlike = (one: FoundAnomaly): boolean =>
      one.checker === anomaly.checker &&
      symptoms.some(
        (other) => isSameRule(one, other) && mayOverlap(listSubjects(earlier, one), listSubjects(later, other)),
      )
    if (!earlier.result.verdict.anomalies.some(isAlike)) return false
    if (anomaly.type === visitRules.race.name) return true
    if (!this.listFaultClasses(earlier).every((one) => classes.includes(one))) return false
    if (this.listFaultClasses(earlier).length === 0 && (await this.needsItsFaults(later))) return false
    const requests = await this.listDisturbed(earlier)
    return requests.length === 0 || mayOverlap(requests, await this.listDisturbed(later))
  }

  /** Returns each request as `FROM to TO: WORDS`; none if that cannot be found out. */
  listDisturbed(violation: Violation): Promise<readonly string[]> {
    const { run } = violation
    if (!this.disturbed.has(run)) this.disturbed.set(run, this.compareWithControl(violation))
    return this.disturbed.get(run)!
  }

  /** Whether a small run is valid without its faults. A delay does not count, if two calls may race. */
  async needsItsFaults({ run }: Violation): Promise<boolean> {
    if (!backends[run.backend].recordsEvents || !isSmall(run)) return false
    const mayRace = new Set(run.schedule.calls!.map(({ thread }) => thread)).size > 1
    if (run.faults.every((fault) => SLOWING_FAULTS.includes(fault) || (mayRace && HOLDING_FAULTS.includes(fault))))
      return false
    return (await this.countWrites(withoutFaults(run))).verdict.outcome === 'valid'
  }

  /** Of a large run, only the calls of the proof are repeated. That says nothing unless they show a violation too. */
  private async compareWithControl(violation: Violation): Promise<readonly string[]> {
    const { backend, faults } = violation.run
    if (!backends[backend].recordsEvents || faults.length === 0) return []
    // The requests of replicas differ after any fault. Those of an application follow from its actions.
    const hasActions = violation.calls.some(({ choices }) => choices)
    if (!hasActions && !faults.some((name) => this.context.catalog.faults.get(name)!.needs.includes('requests')))
      return []
    const run = isSmall(violation.run)
      ? violation.run
      : withCalls(toTimeline(violation, 'planned'), findProofCalls(violation))
    if (!isSmall(run)) return []
    const { verdict, hit, counts } = await this.countWrites(run)
    if (verdict.outcome !== 'violation') return []
    const { calls = [] } = run.schedule
    // The two runs differ in length, so requests that go on while the system settles say nothing.
    const { counts: usual, late } = await this.countWrites(withoutFaults(run))
    const changed = [...usual].filter(
      ([kind, times]) => times <= MAX_COUNT + 2 * calls.length && !late.includes(kind) && counts.get(kind) !== times,
    )
    return [...hit, ...changed.map(([kind]) => kind)]
  }

  private async countWrites(run: RunRecord) {
    const { executor, signal } = this.context
    const { recording, verdict } = await executor.run(toBranchJob(run, true), signal)
    // The final probe makes other calls after faults than without them.
    const { endS = Infinity } = recording ?? {}
    const events = recording?.events.filter(({ at }) => at >= 0 && at <= endS) ?? []
    const findGroup = (node: string): string => {
      const member = run.members.find(({ name }) => name === node)
      return member?.service ?? member?.role ?? node
    }
    const name = ({ from, to, words }: SentRequest): string => `${findGroup(from)} to ${findGroup(to)}: ${words}`
    const writes = events.filter((one) => one.type === 'request').filter((one) => !one.isRead && one.from !== 'clients')
    return {
      verdict,
      hit: events.flatMap((one) => (one.type === 'trap' && one.request ? name(one.request) : [])),
      counts: tally(writes.map(name)),
      late: writes.filter(({ at }) => at > (run.timeLimitS + endS) / 2).map(name),
    }
  }

  /** Slow links and disks have no class, because they only make likelier what can always happen. */
  private listFaultClasses({ run }: Violation): readonly string[] {
    const classes = { volume: 'disk', files: 'disk', clock: 'clock', membership: 'membership' }
    return run.schedule.episodes.flatMap(({ fault }) => {
      const { needs, acts } = this.context.catalog.faults.get(fault)!
      const found = Object.entries(classes).find(([need]) => needs.some((one) => one === need))
      return SLOWING_FAULTS.includes(fault) ? [] : (found?.[1] ?? (acts === 'disk' ? 'disk' : 'outage'))
    })
  }
}
