/** What the runs of a hunt have covered: workloads, faults and situations. */
import { LISTS } from '../../../checkers/data-types/invariants/calls.ts'
import { isSuspicious, type Outcome, type Reason } from '../../../results/contracts/outcome.ts'
import type { JudgedRule } from '../../../results/contracts/rules.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { adviseOnReason } from '../../../results/report/advice.ts'
import { describeRuleCoverage } from '../../../results/report/rules.ts'
import { keepFirstLines, pluralize, printableLine } from '../../../results/report/text.ts'
import { describeResult, type RunResult } from '../../executor/executor.ts'
import type { Activity } from '../../judge/activity.ts'
import { describeOutcomes } from '../../judge/conclusions.ts'
import { parseActiveFaults, parseMessageKind } from '../../judge/situations.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import { type Attempt, toAttempt } from '../sweep/agenda.ts'
import { describeLevel, describeLevels, describeSweep } from './levels.ts'
import type { SearchSummary } from './search.ts'
import { countSuspicions, type Suspicion } from './suspicions.ts'
import { FunctionCoverage } from './unreached.ts'

/** A summary of one run, small enough for a hunt to keep thousands. */
export interface RunSummary
  extends Pick<RunRecord, 'seed' | 'workload' | 'nodes'>,
    Pick<Activity, 'operations' | 'faults' | 'together' | 'leaderChanges'> {
  readonly strategy?: string
  readonly outcome: Outcome
  readonly cost?: RunResult['cost']
  /** The simulated duration in seconds. Present only for a simulated run. */
  readonly simulatedS?: number
  /** The violation, or why there is no verdict. */
  readonly says?: string
}

export class Coverage {
  readonly runs: RunSummary[] = []
  /** The runs that are not small, with the faults that took effect. It includes those of earlier hunts. */
  readonly fullRuns: { readonly workload: string; readonly faults: readonly string[]; readonly attempt: Attempt }[] = []
  /** The distinct situations seen so far. A situation is a message type together with the faults that were active. */
  readonly situations = new Set<string>()
  /** The number of runs that reached each assertion that the system has declared. */
  readonly assertions = new Map<string, number>()
  readonly functions = new FunctionCoverage()
  /** The rules of all runs, merged. */
  rules: readonly JudgedRule[] = []
  search: SearchSummary = { strategies: [], learned: [] }
  /** The violations of branches that no run from the start has confirmed. */
  suspicions: ReadonlySet<Suspicion> = new Set()
  /** How often runs on virtual time have started their cluster, and how often they have continued from a snapshot. */
  readonly starts = { boots: 0, restores: 0 }
  /** The runs without a verdict, by the code of their first reason. */
  readonly unknown = new Map<string, { count: number; readonly example: string; advice: string | undefined }>()
  /** The console report of the first run that has ended with an error. */
  firstError: string | undefined
  /** The items of the notes that are lists, by their titles. */
  readonly lists = new Map<string, Set<string>>(Object.values(LISTS).map((title) => [title, new Set()]))
  /** Why snapshots have failed, with the number of runs. */
  readonly snapshotProblems = new Map<string, number>()
  /** The runs of earlier hunts of the same build, and the runs of all these hunts that a known finding explains. */
  earlierRuns = 0
  knownRuns = 0
  /** Whether the hunt had nothing left to try. */
  hasEnded = false
  /** The number of the last run that reached a new situation. */
  lastNew = 0
  /** The time until the end of the last run, ms. */
  tookMs = 0
  /** The time of the systematic runs that have no fault, and only record requests; ms. */
  probesMs = 0

  add(chosen: ChosenRun, result: RunResult, tookMs: number): void {
    const { run, strategy } = chosen
    this.addFullRun(chosen, result)
    const { seed, workload, nodes } = run
    const { verdict, simulatedS, cost, activity = NO_ACTIVITY } = result
    const { situations, assertions = [], operations, faults, together, leaderChanges } = activity
    const { outcome } = verdict
    const says = outcome === 'valid' ? undefined : describeResult(result)
    const optional = omitUndefined({ strategy, leaderChanges, simulatedS, cost, says })
    this.runs.push({ seed, workload, nodes, outcome, operations, faults, together, ...optional })
    if (outcome === 'unknown') this.addUnknown(run, verdict.reasons)
    if (outcome === 'error') this.firstError ??= result.report?.text
    for (const { message, isReached } of assertions)
      this.assertions.set(message, (this.assertions.get(message) ?? 0) + Number(isReached))
    for (const [title = '', items = ''] of verdict.notes.map((note) => note.split(': ')))
      for (const item of items.split(', ')) this.lists.get(title)?.add(item)
    const before = this.situations.size
    for (const situation of situations) this.situations.add(situation)
    if (this.situations.size > before) this.lastNew = this.runs.length
    // A run that a known finding excuses would show its violation again.
    this.functions.add(run, result.code, result.isKnown ? 0 : this.situations.size - before)
    this.addStarts(cost)
    if (strategy === 'systematic' && run.schedule.episodes.length === 0) this.probesMs += Math.round(result.tookMs)
    this.knownRuns += Number(result.isKnown === true)
    this.tookMs = tookMs
  }

  addEarlier(chosen: ChosenRun, result: RunResult): void {
    const { verdict, isKnown } = result
    this.addFullRun(chosen, result)
    this.earlierRuns++
    this.knownRuns += Number(isKnown === true)
    if (verdict.outcome === 'unknown') this.addUnknown(chosen.run, verdict.reasons)
  }

  addStarts(cost: RunResult['cost']): void {
    this.starts.boots += cost?.boots ?? 0
    this.starts.restores += cost?.restores ?? 0
    const problem = cost?.snapshotProblem
    if (problem !== undefined) this.snapshotProblems.set(problem, (this.snapshotProblems.get(problem) ?? 0) + 1)
  }

  private addFullRun({ run: { workload }, isSmall }: ChosenRun, result: RunResult): void {
    const faults = Object.keys(result.activity?.faults ?? {})
    if (!isSmall) this.fullRuns.push({ workload, faults, attempt: toAttempt(result) })
  }

  private addUnknown({ seed, schedule }: RunRecord, reasons: readonly Reason[]): void {
    // The run without calls only records the background traffic.
    if (schedule.calls?.length === 0 && schedule.episodes.length === 0) return
    const suspicion = reasons.find(isSuspicious)
    const { code, message } = suspicion ?? reasons[0]!
    const advice = suspicion && adviseOnReason(code)
    const known = this.unknown.get(code) ?? { count: 0, example: `seed ${seed}: ${message}`, advice }
    this.unknown.set(code, { ...known, count: known.count + 1 })
  }
}

const NO_ACTIVITY: Activity = { operations: 0, faults: {}, together: {}, situations: [], calls: [] }

/** Formats the totals of a hunt in one line. */
export const describeCounts = ({ runs, tookMs, earlierRuns, knownRuns, suspicions }: Coverage): string => {
  const simulatedS = runs.reduce((sum, run) => sum + (run.simulatedS ?? 0), 0)
  const aMinute = (runs.length / Math.max(1, tookMs)) * 60_000
  const rate = aMinute < 10 ? aMinute.toFixed(1) : Math.round(aMinute)
  const speed = (simulatedS * 1000) / tookMs
  const simulated =
    simulatedS === 0
      ? ''
      : `, ${Math.round(simulatedS)} simulated seconds (${speed < 10 ? speed.toFixed(1) : Math.round(speed)} times real time)`
  const outcomes = describeOutcomes(runs, countSuspicions(suspicions))
  return [
    `${pluralize(runs.length, 'run')} (${rate} a minute)${simulated}: ${outcomes}`,
    ...(earlierRuns > 0 ? [`${earlierRuns} more in earlier hunts of this build`] : []),
    ...(knownRuns > 0 ? [`${knownRuns} showed only known findings`] : []),
  ].join('; ')
}

export const describeUnknownRuns = ({ unknown, earlierRuns }: Coverage): readonly string[] =>
  [...unknown].flatMap(([code, { count, example, advice }]) => [
    `${count} unknown (${code})${earlierRuns > 0 ? ' here and in earlier hunts' : ''}, such as ${printableLine(example, 300)}`,
    ...(advice ? [`  ${advice}`] : []),
  ])

export const describeSnapshotProblems = ({ snapshotProblems }: Coverage): readonly string[] =>
  keepFirstLines(
    [...snapshotProblems].map(
      ([why, count]) => `a snapshot failed in ${pluralize(count, 'run')}, which costs time: ${printableLine(why, 500)}`,
    ),
    3,
    'reason',
  )

export const describeLists = ({ lists }: Coverage, titles: readonly string[]): readonly string[] =>
  [...lists].flatMap(([title, items]) =>
    titles.includes(title) && items.size > 0 ? printableLine(`${title}: ${[...items].join(', ')}`, 500) : [],
  )

/** Describes the coverage of the runs. */
export const describeCoverage = (coverage: Coverage): readonly string[] => {
  const { runs, situations, lastNew } = coverage
  const { sweep, least, learned } = coverage.search
  const faults = sumCounts(runs.map((run) => run.faults))
  const pairs = sumCounts(runs.map((run) => run.together))
  const kinds = new Set([...situations].map(parseMessageKind))
  const operations = runs.reduce((sum, run) => sum + run.operations, 0)
  const reported = runs.flatMap(({ leaderChanges }) => leaderChanges ?? [])
  const changes = reported.length === 0 ? 'unknown' : reported.reduce((sum, n) => sum + n, 0)
  const isSimulated = runs.some(({ simulatedS }) => simulatedS !== undefined)
  const more = pairs.length > PAIRS ? ` and ${pairs.length - PAIRS} more pairs` : ''
  return [
    ...describeUnknownRuns(coverage),
    `coverage: ${operations} operations, leader changes: ${changes}`,
    `workloads: ${formatCounts(sumCounts(runs.map(({ workload }) => ({ [workload]: 1 }))))}`,
    ...(faults.length === 0 ? [] : [`faults: ${formatCounts(faults)}`]),
    ...(pairs.length === 0 ? [] : [`overlapping faults: ${formatCounts(pairs.slice(0, PAIRS))}${more}`]),
    `situations: ${situations.size} (combinations of ${pluralize(kinds.size, isSimulated ? 'message type' : 'outcome')} ` +
      `and the active faults); last new one in run ${lastNew} of ${runs.length}`,
    ...describeStrategies(coverage),
    ...describeSnapshotProblems(coverage).map((line) => `  ${line}`),
    ...((sweep ?? least?.breadth) ? ['searched systematically:'] : []),
    ...(least?.breadth ? [`  ${describeLevel(least.breadth)}`] : []),
    ...(sweep ? [...describeLevels(sweep.levels, sweep.scope), ...describeSweep(sweep.units)] : []),
    ...describeRuleCoverage(coverage.rules),
    ...describeLists(coverage, Object.values(LISTS)),
    ...describeAssertions(coverage),
    ...coverage.functions.describe(),
    ...(learned.length === 0 ? [] : [`learned: ${learned.join('; ')}`]),
  ]
}

/** Gives each strategy that has run a line, and says why the others have not. */
const describeStrategies = ({ search: { strategies }, starts }: Coverage): readonly string[] => {
  if (strategies.length < 2) return []
  const used = strategies.filter(({ runs }) => runs > 0)
  const unused = new Map<string, readonly string[]>()
  for (const { name, runs, refusal = 'the hunt ended first' } of strategies)
    if (runs === 0) unused.set(refusal, [...(unused.get(refusal) ?? []), name])
  const { boots, restores } = starts
  return [
    `strategies${boots === 0 ? '' : ` (${pluralize(boots, 'boot')}, ${pluralize(restores, 'restore')} of a snapshot)`}:`,
    ...used.map(({ name, runs, tookMs, violations }) => {
      const found = violations === 0 ? '' : `, ${pluralize(violations, 'violation')}`
      return `  ${name}: ${pluralize(runs, 'run')} in ${(tookMs / 1000).toFixed(1)} s${found}`
    }),
    ...[...unused].map(([why, names]) => `  ${names.join(', ')}: no run; ${why}`),
  ]
}

/** A hunt with fewer runs says little, whatever they have reached. */
const FEW_RUNS = 30
/** A new situation in this last share of the runs suggests that more would follow. */
const RECENT_SHARE = 1 / 3

/** Says whether a hunt without a violation is likely to gain from more time. */
export const describeHuntSaturation = ({ runs, lastNew, search, hasEnded }: Coverage): string => {
  if (hasEnded)
    return 'the hunt has ended, because nothing is left to try; the next one, or another --seed, samples other calls'
  const left = search.sweep?.levels.reduce((sum, { waiting }) => sum + waiting, 0) ?? 0
  const stale = runs.length - lastNew
  const reasons = [
    ...(runs.length < FEW_RUNS
      ? [`there ${runs.length === 1 ? 'was' : 'were'} only ${pluralize(runs.length, 'run')}`]
      : []),
    ...(stale < RECENT_SHARE * runs.length ? ['the last runs still reached new situations'] : []),
    ...(left > 0 ? [`the systematic search has ${pluralize(left, 'case')} left`] : []),
  ]
  return reasons.length > 0
    ? `more time (--budget) is likely to help: ${reasons.join('; ')}`
    : `more time is less likely to help than other workloads or options: the last ${stale} runs reached no new situation`
}

/** An assertion that no run reached marks a weak spot of the test, not a bug, so it does not affect the outcome. */
const describeAssertions = ({ assertions }: Coverage): readonly string[] => {
  if (assertions.size === 0) return []
  const missed = [...assertions].flatMap(([message, runs]) => (runs === 0 ? [message] : []))
  return [
    `assertions: ${assertions.size - missed.length} of ${assertions.size} reached`,
    ...missed.toSorted().map((message) => `  never reached: ${printableLine(message, 200)}`),
  ]
}

/** Maximum number of fault pairs to list. */
const PAIRS = 8

type Counts = Readonly<Record<string, number>>

/** Sums the counts by name, largest first. */
const sumCounts = (some: readonly Counts[]): readonly (readonly [string, number])[] => {
  const sums = new Map<string, number>()
  for (const counts of some)
    for (const [name, times] of Object.entries(counts)) sums.set(name, (sums.get(name) ?? 0) + times)
  return [...sums].toSorted(([, a], [, b]) => b - a)
}

const formatCounts = (counts: readonly (readonly [string, number])[]): string =>
  counts.map(([name, times]) => `${name} ${times}`).join(', ')

/** Builds the `coverage` field of a hunt's `--json` output. */
export const coverageToJson = (coverage: Coverage): object => {
  const { runs, situations, assertions, functions, rules, starts, lastNew } = coverage
  const { sweep, strategies, least } = coverage.search
  const messages = Map.groupBy(situations, parseMessageKind)
  const listFaults = (own: readonly string[]): string[] => [...new Set(own.flatMap(parseActiveFaults))].toSorted()
  return {
    situations: situations.size,
    lastNew,
    rules,
    strategies,
    probesMs: coverage.probesMs,
    ...starts,
    hasEnded: coverage.hasEnded,
    earlierRuns: coverage.earlierRuns,
    knownRuns: coverage.knownRuns,
    ...(least && { least: { level: least.level, hit: least.hit, missing: least.missing, isMet: !least.reasons[0] } }),
    ...(least?.breadth && { breadth: least.breadth }),
    suspected: [...coverage.suspicions].map(({ seed, summary, replay }) => ({ seed, summary, replay })),
    ...(sweep && { systematic: sweep.units, levels: sweep.levels, scope: sweep.scope }),
    assertions: Object.fromEntries(assertions),
    functions: functions.toJson(),
    faults: Object.fromEntries(sumCounts(runs.map((run) => run.faults))),
    together: Object.fromEntries(sumCounts(runs.map((run) => run.together))),
    messages: Object.fromEntries([...messages].map(([kind, own]) => [kind, listFaults(own)])),
  }
}
