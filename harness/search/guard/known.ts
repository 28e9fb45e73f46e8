/**
 * The findings that a team has marked as known. Each is first shown on the present code, and then explains the
 * violations that have the cause of that run (`causes.ts`). So a finding that is fixed explains nothing.
 */
import type { FoundAnomaly } from '../../../results/run.ts'
import { makeSearchJob, type RunResult } from '../../executor/executor.ts'
import { keepAnomalies, type Violation } from '../minimize/violation.ts'
import { Causes, isSameRule, nameCrash, SLOWING_FAULTS } from './causes.ts'
import {
  breaksRule,
  type CheckOptions,
  checkFinding,
  describeViolation,
  type FindingCheck,
  type PlannedFinding,
} from './check.ts'

export const executeExactPlan = ({ run }: PlannedFinding, { executor, signal }: CheckOptions): Promise<RunResult> =>
  executor.run({ ...makeSearchJob(run), keep: 'unless-valid', startsAnew: true, command: run.command }, signal)

/** Whether the finding had such an anomaly when it was marked. */
const isAnomalyOf = ({ rule, others = [], summary = '' }: PlannedFinding, anomaly: FoundAnomaly): boolean =>
  others.includes(anomaly.type) ||
  (isSameRule({ ...anomaly, ...rule }, anomaly) &&
    (rule.type !== 'crash' || nameCrash(summary) === nameCrash(anomaly.summary)))

export class KnownFindings {
  private readonly checks = new Map<PlannedFinding, Promise<FindingCheck>>()
  private readonly exactRuns = new Map<PlannedFinding, Promise<RunResult>>()
  private readonly causes: Map<PlannedFinding, Causes>

  constructor(
    private readonly findings: readonly PlannedFinding[],
    private readonly options: CheckOptions,
  ) {
    this.causes = new Map(findings.map((one) => [one, new Causes({ ...options, catalog: one.target.catalog })]))
  }

  /** Whether known findings explain all anomalies of a run. */
  readonly excuse = (violation: Violation): Promise<boolean> => this.explain(violation, this.findings)

  has(system: string): boolean {
    return this.findings.some(({ run }) => run.system === system)
  }

  /** The state is `open` or `moved` only if the violation is the known one. */
  check(finding: PlannedFinding): Promise<FindingCheck> {
    if (!this.checks.has(finding)) this.checks.set(finding, this.search(finding))
    return this.checks.get(finding)!
  }

  private async explain(violation: Violation, findings: readonly PlannedFinding[]): Promise<boolean> {
    for (const anomaly of violation.result.verdict.anomalies)
      if (!(await this.explainAnomaly(violation, anomaly, findings))) return false
    return true
  }

  private async explainAnomaly(later: Violation, anomaly: FoundAnomaly, findings: readonly PlannedFinding[]) {
    for (const finding of findings.filter(({ run }) => run.system === later.run.system)) {
      if (!isAnomalyOf(finding, anomaly)) continue
      const { state, violation } = await this.check(finding)
      if (state !== 'other' && violation && (await this.causes.get(finding)!.explains(violation, later, anomaly)))
        return true
    }
    return false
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
    const anomalies = result.verdict.anomalies.filter((one) => !isAnomalyOf(finding, one))
    const hasOthers =
      state === 'open'
        ? anomalies.length > 0 && !(await this.explain(keepAnomalies(violation, anomalies), others))
        : anomalies.length === result.verdict.anomalies.length
    if (!hasOthers && (state === 'open' || (await this.isSameBug(finding, exact, violation)))) return check
    const what = hasOthers ? anomalies[0]!.summary : describeViolation(result)
    return { ...check, state: 'other', says: `its calls show a bug that is not the known one: ${what}` }
  }

  private executeExact(finding: PlannedFinding): Promise<RunResult> {
    if (!this.exactRuns.has(finding)) this.exactRuns.set(finding, executeExactPlan(finding, this.options))
    return this.exactRuns.get(finding)!
  }

  /**
   * The new run must disturb the finding's request, or its link if that request no longer exists. Otherwise a new bug
   * could inherit the mark.
   */
  private async isSameBug(finding: PlannedFinding, exact: RunResult, violation: Violation): Promise<boolean> {
    const wanted = finding.run.schedule.episodes.flatMap(({ plan }, nth) => {
      const { from, to, request } = Object(plan)
      if (request && exact.activity?.effectiveEpisodes?.includes(nth)) return `: ${request}`
      return request && from && to ? `${from} to ${to}: ` : []
    })
    const causes = this.causes.get(finding)!
    if (finding.episodes.every(({ fault }) => SLOWING_FAULTS.includes(fault)))
      return !(await causes.needsItsFaults(violation))
    const disturbed = wanted.length > 0 ? await causes.listDisturbed(violation) : []
    return disturbed.length === 0 || disturbed.some((kind) => wanted.some((words) => kind.includes(words)))
  }
}
