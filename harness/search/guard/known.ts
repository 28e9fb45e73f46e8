/**
 * The findings that a team has marked as known. Each is first shown on the present code, and then explains the
 * violations that have the cause of that run (`causes.ts`). So a finding that is fixed explains nothing, and neither
 * does one that is only alike.
 */
import { isDeepStrictEqual } from 'node:util'
import type { FoundAnomaly, RunRecord } from '../../../results/contracts/run.ts'
import { backends } from '../../backends/index.ts'
import type { RunResult } from '../../executor/executor.ts'
import { makeSearchJob } from '../../executor/job.ts'
import { readRequestPlan } from '../../run/schedule/built-in.ts'
import { keepAnomalies, type Violation } from '../minimize/violation.ts'
import { Causes, isSameRule, type Likeness } from './causes.ts'
import { breaksRule, type CheckOptions, checkFinding, describeViolation, type FindingCheck } from './check.ts'
import { isSmall } from './disturbance.ts'
import type { PlannedFinding } from './plan.ts'
import { compareReduced, isReducible } from './reduced.ts'
import { contradicts, describeCause, hasActions, listFaultKinds } from './symptoms.ts'

export const executeExactPlan = ({ run }: PlannedFinding, { executor, signal }: CheckOptions): Promise<RunResult> =>
  executor.run(
    { ...makeSearchJob(run), keep: 'unless-valid', startsAnew: true, identifiesBuild: true, command: run.command },
    signal,
  )

/** Whether the finding had such an anomaly when it was marked. */
const isAnomalyOf = (finding: PlannedFinding, violation: Violation, anomaly: FoundAnomaly): boolean => {
  const { rule, others = [], cause = {}, target } = finding
  if (!isSameRule({ ...anomaly, ...rule }, anomaly)) return others.includes(anomaly.type)
  return !contradicts(cause, describeCause(violation, anomaly, target.catalog))
}

/** Whether a run tests the finding's build. Options that a hunt draws only make a bug likelier. */
const isOfSameBuild = ({ run, target }: PlannedFinding, other: RunRecord): boolean => {
  const fixed = Object.entries(target.system.options).filter(([, { drawn }]) => drawn === undefined)
  return (
    run.system === other.system &&
    run.systemVersion === other.systemVersion &&
    fixed.every(([name]) => run.options[name] === other.options[name])
  )
}

const isSameRun = (one: RunRecord, other: RunRecord): boolean =>
  one.seed === other.seed && one.workload === other.workload && isDeepStrictEqual(one.schedule, other.schedule)

export class KnownFindings {
  private readonly checks = new Map<PlannedFinding, Promise<FindingCheck>>()
  private readonly exactRuns = new Map<PlannedFinding, Promise<RunResult>>()
  private readonly mentioned = new Set<PlannedFinding>()
  private readonly causes: Map<PlannedFinding, Causes>

  constructor(
    private readonly findings: readonly PlannedFinding[],
    private readonly options: CheckOptions,
  ) {
    this.causes = new Map(findings.map((one) => [one, new Causes({ ...options, catalog: one.target.catalog })]))
  }

  /** Whether known findings explain all anomalies of a run. */
  readonly excuse = (violation: Violation, role?: 'candidate'): Promise<boolean> =>
    this.explain(violation, this.findings, role === 'candidate' && isReducible(violation))

  has(system: string): boolean {
    return this.findings.some(({ run }) => run.system === system)
  }

  /** The state is `open` or `moved` only if the violation is the known one. */
  check(finding: PlannedFinding): Promise<FindingCheck> {
    return this.checks.getOrInsertComputed(finding, () => this.search(finding))
  }

  private async explain(violation: Violation, findings: readonly PlannedFinding[], mayGuess = false): Promise<boolean> {
    for (const anomaly of violation.result.verdict.anomalies)
      if (!(await this.explainAnomaly({ ...violation, anomaly }, findings, mayGuess))) return false
    return true
  }

  private async explainAnomaly(later: Violation, findings: readonly PlannedFinding[], mayGuess: boolean) {
    for (const finding of findings.filter((one) => isOfSameBuild(one, later.run))) {
      if (!isAnomalyOf(finding, later, later.anomaly)) continue
      const { state, violation } = await this.check(finding)
      if (state === 'other' || violation === undefined) continue
      const isExplained = mayGuess
        ? (await this.causes.get(finding)!.compare(violation, later)) !== 'different'
        : await this.hasCause(finding, violation, later)
      if (isExplained) return true
    }
    return false
  }

  private async hasCause(finding: PlannedFinding, shown: Violation, later: Violation): Promise<boolean> {
    if (isSameRun(shown.run, later.run)) return true
    const likeness = await this.compare(finding, shown, later)
    if (likeness === 'alike' && !this.mentioned.has(finding)) {
      this.mentioned.add(finding)
      this.options.printLine(
        `seed ${later.run.seed} resembles a known finding, but nothing shows that it has its cause`,
      )
    }
    return likeness === 'same'
  }

  private async compare(finding: PlannedFinding, shown: Violation, later: Violation): Promise<Likeness> {
    const causes = this.causes.get(finding)!
    const likeness = await compareReduced(causes, shown, later, { ...this.options, catalog: finding.target.catalog })
    if (isSmall(later.run) || !backends[later.run.backend].isDeterministic) return likeness
    // A large run has many faults. If it also fails without those of the finding, it has met another bug.
    const kinds = listFaultKinds(shown.run.schedule.episodes, finding.target.catalog)
    const isProved = hasActions(later) || kinds.length === 0 || later.anomaly.ops.length === 0
    return likeness === 'same' && !isProved && (await causes.showsWithout(later, kinds)) ? 'different' : likeness
  }

  private async search(finding: PlannedFinding): Promise<FindingCheck> {
    const exact = await this.executeExact(finding)
    // A finding whose exact plan fails needs no search, and so cannot wait for this one. Nor can an earlier one.
    const others: PlannedFinding[] = this.findings.slice(0, this.findings.indexOf(finding))
    const excuse = async (violation: Violation): Promise<boolean> => {
      const later = this.findings.slice(others.length + 1)
      const shown = await Promise.all(later.map(async (one) => breaksRule(await this.executeExact(one), one.rule)))
      return this.explain(violation, [...others, ...later.filter((_, nth) => shown[nth])])
    }
    const check = await checkFinding(finding, exact, { ...this.options, excuse })
    const { state, violation, result } = check
    // A later call may try again after a failure of the machine.
    if (exact.verdict.outcome === 'error') for (const cache of [this.checks, this.exactRuns]) cache.delete(finding)
    if (violation === undefined || state === 'other') return check
    const anomalies = result.verdict.anomalies.filter((one) => !isAnomalyOf(finding, violation, one))
    const hasOthers =
      state === 'open'
        ? anomalies.length > 0 && !(await this.explain(keepAnomalies(violation, anomalies), others))
        : anomalies.length === result.verdict.anomalies.length
    if (!hasOthers && (state === 'open' || (await this.isSameBug(finding, exact, violation)))) return check
    const what = hasOthers ? anomalies[0]!.summary : describeViolation(result)
    return { ...check, state: 'other', says: `its calls show a bug that is not the known one: ${what}` }
  }

  private executeExact(finding: PlannedFinding): Promise<RunResult> {
    return this.exactRuns.getOrInsertComputed(finding, () => executeExactPlan(finding, this.options))
  }

  /**
   * The new run must disturb the finding's request, or its link if that request no longer exists. Without requests, it
   * must have the finding's faults in their order, and no others. Otherwise a new bug could inherit the mark.
   */
  private async isSameBug(finding: PlannedFinding, exact: RunResult, violation: Violation): Promise<boolean> {
    const { catalog } = finding.target
    const wanted = finding.run.schedule.episodes.flatMap(({ plan }, nth) => {
      const { from, to, request } = readRequestPlan(plan)
      if (request && exact.activity?.effectiveEpisodes?.includes(nth)) return `: ${request}`
      return request && from && to ? `${from} to ${to}: ` : []
    })
    const causes = this.causes.get(finding)!
    if (listFaultKinds(finding.episodes, catalog).length === 0)
      return (await causes.needsItsFaults(violation)) === false
    const disturbance = wanted.length > 0 ? await causes.findDisturbance(violation) : undefined
    if (disturbance === undefined) {
      const [before, now] = [finding.episodes, violation.run.schedule.episodes].map((all) =>
        all.flatMap((one) => listFaultKinds([one], catalog)),
      )
      return isDeepStrictEqual(before, now)
    }
    const { hit, repeated, missing } = disturbance
    return [...hit, ...repeated, ...missing].some((kind) => wanted.some((words) => kind.includes(words)))
  }
}
