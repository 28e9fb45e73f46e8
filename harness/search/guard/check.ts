/**
 * Checks whether the present code still has the bug of a finding. `replay`, `ci` and `bisect` share this.
 *
 * A finding is its calls and its broken rule. Its exact plan is only the quickest way to show it, and stops working
 * with a longer timeout or a new log line. So if that plan passes, the calls are recorded again and searched: each
 * request, each way to fail, each order. Only a search that ends clean earns the word "fixed". Where none can end,
 * variants of the plan (`evidence.ts`) and a short hunt must give evidence instead, or the result is unknown.
 */
import type { FindingState } from '../../../results/contracts/finding.ts'
import { isSuspicious, listErrorReasons, type Reason } from '../../../results/contracts/outcome.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { pluralize } from '../../../results/report/text.ts'
import { backends } from '../../backends/index.ts'
import { monotonicMs } from '../../base/clock.ts'
import { describeResult, type RunResult } from '../../executor/executor.ts'
import { faultNames, readRequestPlan } from '../../run/schedule/built-in.ts'
import type { Hunt } from '../hunt/draw.ts'
import { Knowledge } from '../hunt/knowledge.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import { createChooser } from '../hunt/strategies.ts'
import { countPlaces, describeOpenLevel, measureSweep, type SweepCoverage } from '../loop/levels.ts'
import { type RunChooser, Search, type SearchOptions } from '../loop/search.ts'
import { countSuspicions, findSuspicion } from '../loop/suspicions.ts'
import type { FindingMemory } from '../memory/fixed.ts'
import { hasValidSchedule } from '../minimize/valid-schedule.ts'
import { findViolation, type Violation } from '../minimize/violation.ts'
import { choosePolicy } from '../policy/choose.ts'
import type { Task } from '../sweep/agenda.ts'
import { WATCH_S } from '../sweep/explorer.ts'
import { ORDER } from '../sweep/orders.ts'
import { hasSurvived, type SurvivedCases } from '../sweep/survived.ts'
import { Sweep } from '../sweep/sweep.ts'
import { isSameRule } from './causes.ts'
import { chooseVariants, countVariantsNeeded, toChosenRun, weighEvidence } from './evidence.ts'
import type { PlannedFinding } from './plan.ts'
import { whyNoProof, whyNoSearch } from './provable.ts'
import { aimAnew, listRelatives, mayMissRequest } from './relatives.ts'
import { age, countLeastVariants, isRace, isRigid, listCallSets, listOverlaps, stretch, toHunt } from './variants.ts'

export interface CheckOptions extends Pick<SearchOptions, 'executor' | 'excuse' | 'printLine' | 'signal'> {
  readonly budgetMs?: number | undefined
  readonly memory?: Pick<FindingMemory, 'read' | 'write'>
  /** What the hunts of this job have covered. */
  readonly hunted?: readonly SurvivedCases[]
}

export interface FindingCheck {
  readonly state: Exclude<FindingState, 'new' | 'known'>
  /** What was found, or what was searched. */
  readonly says: string
  /** The run with the violation, or else that of the exact plan. Its verdict has the excuse of the state `gone`. */
  readonly result: RunResult
  readonly violation?: Violation | undefined
  /** Why the state is `unknown`. */
  readonly reasons: readonly Reason[]
  readonly runs: number
  /** Set if the state is `unknown` only for a lack of evidence, which `acceptNotSeen` would accept. */
  readonly lacksEvidence?: true
}

const HUNT_RUNS = 40
const PROGRESS_MS = 5000
/** The search holds a request for at most 40 s. These factors outlast longer timeouts, too. */
const STRETCHES = [3, 50]
/** The finding's own fault comes first, because a living bug most likely still needs it. */
const RANK_OF_OTHER_FAULTS = 100
const SECOND_FAULTS = ['request:lose', 'request:lose-answer', 'request:error', 'request:kill']

export const breaksRule = ({ verdict }: RunResult, rule: PlannedFinding['rule']): boolean =>
  verdict.anomalies.some((one) => isSameRule(one, { checker: one.checker, ...rule }))

/** @example 'shop broke the invariant "…": duplicated with request:lose-answer at "POST charges HTTP"' */
export const describeViolation = (result: RunResult): string => {
  const faults = result.run?.schedule.episodes.map(({ fault, plan }) => {
    const words = readRequestPlan(plan).request?.split(' ').slice(0, 3).join(' ')
    return words ? `${fault} at "${words}"` : fault
  })
  return `${describeResult(result)}: ${result.verdict.anomalies[0]?.type} with ${[...new Set(faults)].join(', ') || 'no fault'}`
}

/** @param exact the result of `finding.run` */
export const checkFinding = async (
  finding: PlannedFinding,
  exact: RunResult,
  options: CheckOptions,
): Promise<FindingCheck> => {
  const { outcome, reasons } = exact.verdict
  const violation = findViolation(exact)
  const alone = { says: describeResult(exact), result: exact, reasons, runs: 1 }
  if (breaksRule(exact, finding.rule)) return { ...alone, state: 'open', violation }
  if (outcome === 'violation' && !(violation && (await options.excuse?.(violation))))
    return { ...alone, state: 'other', violation }
  const hasFailed = listErrorReasons(exact.verdict).some(({ code }) => code !== 'fault-failed')
  if (hasFailed || outcome === 'interrupted' || reasons.some(isSuspicious)) return { ...alone, state: 'unknown' }
  const earlier = options.memory?.read(finding, exact)
  if (earlier === undefined) return new FindingSearch(finding, exact, options).run()
  options.printLine(`the exact plan does not show ${finding.rule.type}, and this build has been searched before`)
  return { ...alone, reasons: [], ...weighEvidence(finding, exact, earlier) }
}

class FindingSearch {
  private readonly search: Search
  private readonly hunt: Hunt
  private readonly plan: RunRecord
  private found: RunResult | undefined
  /** What has been searched, as phrases. */
  private readonly covered: string[] = []
  /** The cases that a hunt has covered in place of this search. */
  private readonly inherited = new Set<string>()
  private readonly reasons: Reason[] = []
  /** Why the search does not prove a fix. */
  private doubt: string | undefined
  /** Why the runs are no evidence that the bug is gone. */
  private lack: string | undefined
  /** The valid runs in which a fault has acted. */
  private faultedRuns = 0
  private printedAt = monotonicMs()

  constructor(
    private readonly finding: PlannedFinding,
    private readonly exact: RunResult,
    private readonly options: CheckOptions,
  ) {
    const { run, target, hunted, rule } = finding
    const { budgetMs = Infinity } = options
    const excuse = async (violation: Violation): Promise<boolean> => {
      const isKnown = (await options.excuse?.(violation)) === true
      if (isKnown && breaksRule(violation.result, rule)) this.doubt ??= 'a known finding of its rule may hide it'
      return isKnown
    }
    this.search = new Search({ ...options, excuse, backend: run.backend, budgetMs, maxRuns: Infinity })
    // The system need not survive the faults that its test or the finding's hunt has left out.
    const { faults } = { ...target.parameters?.({}), ...hunted }
    const abilities = backends[run.backend].listAbilities(target)
    this.hunt = { ...toHunt(run), ...hunted, abilities, ...(faults && { faults: [...faults, ...run.faults] }) }
    this.plan = { ...run, lenientFaults: true }
    this.doubt = whyNoProof(finding)
  }

  async run(): Promise<FindingCheck> {
    const { finding, plan } = this
    const { catalog } = finding.target
    this.options.printLine(`the exact plan does not show ${finding.rule.type}; looking for other ways`)
    if (this.exact.verdict.outcome === 'valid') this.search.count({ run: plan }, this.exact)
    this.faultedRuns += Number(this.exact.verdict.outcome === 'valid' && plan.faults.length > 0)
    if (choosePolicy(plan, catalog).needsWorkingCalls) await this.requireWorkingCalls()
    const isProvable = this.doubt === undefined
    // Luck decides a race inside one process, so other seeds belong to its search.
    const needsVariants = !isProvable || isRace(finding.episodes, plan)
    if (needsVariants) await this.tryVariants()
    if (isProvable && needsVariants) await this.executeAll(listOverlaps(plan))
    if (whyNoSearch(finding) === undefined) await this.searchCalls()
    const longer = isProvable && plan.faults.length > 0 ? STRETCHES.map((factor) => stretch(plan, factor)) : []
    await this.executeAll([...longer, ...age(plan)].filter((run) => hasValidSchedule(run, catalog)))
    if (!needsVariants && this.doubt !== undefined) await this.tryVariants()
    if (this.doubt !== undefined) await this.huntBriefly()
    return this.found ? this.reportViolation(this.found) : this.reportAbsence()
  }

  /** Executes the whole workload without faults, which shows a call that fails or a read that sees nothing. */
  private async requireWorkingCalls(): Promise<void> {
    const [whole] = await this.executeAll([{ ...this.plan, faults: [], schedule: { start: 'idle', episodes: [] } }])
    this.reasons.push(...(whole?.verdict.reasons ?? []))
    const last = this.plan.schedule.calls?.at(-1)?.f
    if (whole?.verdict.rules?.some(({ name, tested }) => name === `step ${last}` && !tested))
      this.doubt ??= `no read sees the effect of ${last}`
  }

  private async tryVariants(): Promise<void> {
    const { plan, exact, finding } = this
    const { catalog } = finding.target
    const mayHaveMoved = plan.schedule.calls && mayMissRequest(plan, exact.activity?.effectiveEpisodes ?? [])
    const recording = mayHaveMoved && (await this.recordCalls()).recording
    const plans = recording ? aimAnew(plan, recording, catalog) : [plan]
    const wanted = countVariantsNeeded(plan, finding.measured, plans.length)
    const [needed, least] = [typeof wanted === 'number' ? wanted : 0, countLeastVariants(plan, catalog) / plans.length]
    if (typeof wanted === 'string') this.lack ??= wanted
    let valid = 0
    for (const one of plans) {
      const variants = chooseVariants(one, finding.episodes, { needed, least }, catalog)
      await this.execute(variants)
      const { clean } = variants.counts
      if (clean < needed) this.lack ??= `only ${clean} variants had its faults and a verdict, and it needs ${needed}`
      valid += clean
    }
    if (valid > 0) this.covered.push(`${pluralize(valid, 'variant')} of its plan`)
  }

  private async recordCalls(): Promise<{ readonly sample: RunRecord; readonly recording: RunResult['recording'] }> {
    const { calls = [], start = 'idle', idle } = this.plan.schedule
    const timeLimitS = Math.ceil((calls.at(-1)?.at ?? 0) + WATCH_S.usual)
    const sample = {
      ...this.plan,
      faults: [],
      timeLimitS,
      schedule: { start, episodes: [], calls, ...(idle && { idle }) },
    }
    return { sample, recording: (await this.executeAll([sample]))[0]?.recording }
  }

  private async searchCalls(): Promise<void> {
    const { plan, hunt, finding } = this
    const { calls = [] } = plan.schedule
    const { sample, recording } = await this.recordCalls()
    const sent = recording?.calls.filter(({ outcome, at, endS }) => outcome !== 'fail' || endS > at) ?? []
    const unsent = calls.find(({ f }) => sent.every((call) => call.f !== f))
    if (recording && unsent)
      this.reasons.push({ code: 'undecided', message: `its call ${unsent.f} can no longer be made; edit the finding` })
    const sweep = new Sweep(new Knowledge(hunt, finding.target.catalog), { weigh: (task) => this.weigh(task) })
    if (sent.length > 0 && sent.every(({ outcome }) => outcome !== 'ok'))
      this.reasons.push({ code: 'undecided', message: 'none of its calls succeeds any more, even without a fault' })
    if (recording && !unsent)
      sweep.explore(sample, recording, true, { sets: listCallSets(recording.calls, plan.schedule.idle) })
    await this.execute({
      hasEnded: () => sweep.agenda.level === undefined,
      next: () => {
        this.printProgress(() =>
          ['searching its calls', ...describeOpenLevel(measureSweep(sweep)?.levels ?? [])].join('; '),
        )
        return sweep.next() as ChosenRun
      },
    })
    const coverage = measureSweep(sweep)
    if (coverage) this.noteCoverage(coverage)
    else this.doubt ??= 'its calls have no place for a fault'
  }

  /** Each call gets each fault. Background work, first uses and the finding's own timing get only its own fault. */
  private weigh({ level, kind, episodes, identity }: Task): number | undefined {
    if (level === 3) return this.failsHandling(episodes) ? RANK_OF_OTHER_FAULTS : undefined
    if (kind === 'probe' || this.finding.episodes.some(({ fault }) => fault === episodes[0]!.fault)) return 0
    if (kind === 'aside') return undefined
    // A finding without a fault has no own cases, so all of them stay.
    const mayInherit = identity && this.finding.episodes.length > 0
    if (!mayInherit || !hasSurvived(this.options.hunted ?? [], this.exact.build, identity)) return RANK_OF_OTHER_FAULTS
    this.inherited.add(identity.key)
    return undefined
  }

  /**
   * A wrong fix often answers the finding's fault with a retry or an undo, which can fail too. So that fault is
   * followed by a second one on its link. If its request no longer exists, each request of the link fails together with
   * its retry.
   */
  private failsHandling([first, second]: readonly PlannedEpisode[]): boolean {
    const [one, other] = [readRequestPlan(first!.plan), readRequestPlan((second ?? first)!.plan)]
    if (one.times || other.times || (second && !SECOND_FAULTS.includes(second.fault))) return false
    return this.finding.episodes.some(({ fault, plan }, nth) => {
      const { from, to, request } = readRequestPlan(plan)
      const isOnLink = request && [one, other].every((end) => end.from === from && end.to === to)
      const hasHit = this.exact.activity?.effectiveEpisodes?.includes(nth) ?? this.exact.verdict.outcome === 'valid'
      return (
        fault === first!.fault &&
        isOnLink &&
        (hasHit ? one.request?.startsWith(request) : one.request === other.request)
      )
    })
  }

  private noteCoverage({ levels, units, scope }: SweepCoverage): void {
    const faulted = units.filter(({ unit }) => unit !== 'set of calls')
    const done = faulted.flatMap(({ tried }) => Object.values(tried)).reduce((sum, count) => sum + count, 0)
    const open = levels.slice(0, 2).reduce((sum, { undecided }) => sum + undecided, 0)
    const calls = [...scope.calls, ...scope.otherCalls].join(', ')
    this.covered.push(`${pluralize(done, 'single fault')} on ${calls} (${faulted.map(countPlaces).join(', ')})`)
    if (this.inherited.size > 0) this.covered.push(`${this.inherited.size} more in a hunt of this build`)
    if (open > done) this.reasons.push({ code: 'too-few-verdicts', message: 'most of its faults have no verdict' })
    if (open > 0) this.doubt ??= `${pluralize(open, 'fault')} missed their place or had no verdict`
    if (scope.otherCalls.length > 0) this.doubt ??= `${scope.otherCalls.join(', ')} never succeeded`
    if (isRace(this.finding.episodes, this.plan) && faulted.every(({ unit }) => unit !== ORDER))
      this.doubt ??= 'its calls have no request at which one could overtake the other'
  }

  private async huntBriefly(): Promise<void> {
    const { episodes, target } = this.finding
    const { isDeterministic, recordsEvents } = backends[this.plan.backend]
    if (isRigid(this.plan, target.catalog)) this.lack ??= 'no hunt can have other calls than its own'
    // In real time a hunt takes minutes, which are spent only if they can earn a pass.
    if (isRigid(this.plan, target.catalog) || (!isDeterministic && this.lack !== undefined)) return
    const relatives = recordsEvents ? await this.executeAll(listRelatives(this.plan, this.hunt, target.catalog)) : []
    const faultedBefore = this.faultedRuns
    // Slow links make calls overlap, wherever their race now lies.
    const slowing = [faultNames.slowLinks].filter((name) => new Knowledge(this.hunt, target.catalog).mayPlace(name))
    const hunt = { ...this.hunt, faults: [...new Set([...episodes.map(({ fault }) => fault), ...slowing])] }
    const chooser = createChooser(hunt, { nextSeed: this.plan.seed }, target.catalog, { isTimeLimitOpen: true })
    let runs = 0
    // A full run on virtual time costs as much as several small ones, and one in real time as several of those.
    const fullCost = isDeterministic ? 4 : 14
    const next = (): ChosenRun => {
      const chosen = chooser.next()
      runs += chosen.isSmall || !backends[hunt.backend].runsProcesses ? 1 : fullCost
      return chosen
    }
    const hunted = await this.execute({ next, hasEnded: () => runs >= HUNT_RUNS || chooser.hasEnded?.() === true })
    const isValid = ({ verdict }: RunResult): boolean => verdict.outcome === 'valid'
    if (!hunted.some(isValid) || (episodes.length > 0 && this.faultedRuns === faultedBefore))
      this.lack ??= 'no run of its hunt had both a fault and a verdict'
    this.covered.push(
      `a hunt of ${pluralize([...relatives, ...hunted].filter(isValid).length, 'run')} with its faults and conditions`,
    )
  }

  private executeAll(runs: readonly RunRecord[]): Promise<readonly RunResult[]> {
    const waiting = runs.map(toChosenRun)
    return this.execute({ next: () => waiting.shift()!, hasEnded: () => waiting.length === 0 })
  }

  /** Executes nothing once a violation is found. Only the first result keeps its recording, to save memory. */
  private async execute(chooser: Required<Pick<RunChooser, 'next' | 'hasEnded'>>): Promise<readonly RunResult[]> {
    const results: RunResult[] = []
    const next = (): ChosenRun => {
      const chosen = chooser.next()
      this.printProgress(() => `not seen in ${pluralize(this.search.tally.runs, 'run')} so far`)
      const learn = (result: RunResult) => {
        results.push(results.length === 0 ? result : { verdict: result.verdict, tookMs: result.tookMs })
        if (result.verdict.outcome === 'violation') this.found ??= result
        if (result.verdict.outcome === 'valid' && result.activity?.effectiveEpisodes?.length) this.faultedRuns++
        if (this.found) this.search.stop()
        return chosen.learn?.(result)
      }
      return { ...chosen, learn }
    }
    await this.search.run({ ...chooser, next })
    if (!chooser.hasEnded()) this.reasons[0] ??= { code: 'not-run', message: 'the search for it did not end' }
    return results
  }

  private printProgress(describe: () => string): void {
    if (monotonicMs() - this.printedAt < PROGRESS_MS) return
    this.printedAt = monotonicMs()
    this.options.printLine([...countSuspicions(this.search.suspicions), describe()].join('; '))
  }

  private async reportViolation(found: RunResult): Promise<FindingCheck> {
    const { executor, signal } = this.options
    // A run of a search has no report of its traffic, and a simulated one has no files.
    const isExact = backends[this.plan.backend].isDeterministic
    const stored = isExact ? await executor.run({ kind: 'replay', spec: found.run!, keep: 'always' }, signal) : found
    const result = stored.verdict.outcome === 'violation' ? stored : found
    const state = breaksRule(found, this.finding.rule) ? 'moved' : 'other'
    const what = state === 'moved' ? 'the bug is still there' : 'there is another violation'
    const says = `its exact plan no longer shows it, but ${what}: ${describeViolation(result)}`
    return { state, says, result, violation: findViolation(found), reasons: [], runs: this.search.tally.runs }
  }

  private reportAbsence(): FindingCheck {
    const { search, exact, doubt, finding } = this
    const { counts, examples, runs } = search.tally
    const why = examples.unknown?.message ?? describeResult(exact)
    const vain: Reason = { code: 'too-few-verdicts', message: `no run with a verdict has tested it; ${why}` }
    const isTested = this.faultedRuns > 0 || (counts.valid > 0 && finding.episodes.length === 0)
    const reasons = [...search.listProblems(), ...this.reasons, ...(isTested ? [] : [vain])]
    const common = { result: exact, reasons, runs }
    const covered = this.covered.join(', and ')
    const first = findSuspicion(reasons) ?? reasons[0]
    if (first) return { ...common, state: 'unknown', says: `cannot tell whether it is fixed: ${first.message}` }
    const absence = { covered, doubt, lack: this.lack }
    if (!this.options.signal.aborted) this.options.memory?.write(finding, exact, absence)
    return { ...common, ...weighEvidence(finding, exact, absence) }
  }
}
