/** Executes one case that is no hunt: a run, or the check of a finding. */
import { type FindingStatus, locatePlan } from '../../../results/contracts/finding.ts'
import { deriveConclusion, VALID } from '../../../results/contracts/outcome.ts'
import type { RunResult } from '../../executor/executor.ts'
import { type CombinedConclusion, concludeRuns } from '../../judge/conclusions.ts'
import { withExcuses } from '../../judge/record.ts'
import { type CheckOptions, checkFinding, type FindingCheck } from '../../search/guard/check.ts'
import { executeExactPlan, type KnownFindings } from '../../search/guard/known.ts'
import { toKnownExcuse } from '../../search/loop/search.ts'
import { findViolation } from '../../search/minimize/violation.ts'
import { adviseOnEvidence, adviseUpdate } from '../findings.ts'
import type { Case } from './case.ts'

export interface CaseOutcome {
  readonly result: RunResult
  readonly summary: CombinedConclusion
  readonly finding?: FindingStatus
}

/** @param executed the result of the finding's exact plan, if it has already run */
export const runCase = async (
  one: Case,
  known: KnownFindings,
  options: CheckOptions,
  executed?: RunResult,
): Promise<CaseOutcome> => {
  const { run, finding } = one
  const conclude = ({ verdict }: RunResult) => concludeRuns([verdict], run.expect)
  if (finding === undefined) {
    const job = { spec: run, isPlanned: true, keep: 'unless-valid', command: run.command } as const
    // Only the result of a search has what tells causes apart.
    const mayBeKnown = run.expect === undefined && known.has(run.system)
    const result = await options.executor.run(
      mayBeKnown ? { ...job, kind: 'search', startsAnew: true } : { ...job, kind: 'test' },
      options.signal,
    )
    const violation = mayBeKnown && findViolation(result)
    const isKnown = violation && (await known.excuse(violation))
    return { result, summary: isKnown ? passAsKnown(result, 'it shows only known findings') : conclude(result) }
  }
  if (finding.plan.known !== undefined) return describeCheck(one, await known.check(finding))
  const exact = executed ?? (await executeExactPlan(finding, options))
  if (run.expect === undefined)
    return describeCheck(one, await checkFinding(finding, exact, { ...options, excuse: known.excuse }))
  // A seeded bug must show its anomalies, and no others.
  const excuse: CheckOptions['excuse'] = async ({ result }) => conclude(result).outcome !== 'valid'
  const { result, reasons } = await checkFinding(finding, exact, { ...options, excuse })
  return { result, summary: concludeRuns([result.verdict], run.expect, reasons) }
}

const passAsKnown = ({ verdict }: RunResult, expected: string): CombinedConclusion =>
  withExcuses({ ...VALID, expected }, [...(verdict.excuses ?? []), toKnownExcuse(verdict)])

const describeCheck = ({ finding, place: file }: Case, check: FindingCheck): CaseOutcome => {
  const { state, result, reasons } = check
  const { known } = finding!.plan
  const update = adviseUpdate(check, file)
  if (known !== undefined && (state === 'open' || state === 'moved')) {
    const says = [known, ...(state === 'moved' ? [check.says] : []), ...update].join('; ')
    return { result, summary: passAsKnown(result, `known: ${known}`), finding: { state: 'known', says, file } }
  }
  const hasPassed = state === 'fixed' || state === 'gone'
  const unmark = hasPassed && known ? ['remove "known" from the file, so that the job fails if the bug returns'] : []
  const summary = {
    ...deriveConclusion(reasons, !hasPassed && state !== 'unknown'),
    ...(hasPassed && { expected: check.says }),
  }
  const says = [check.says, ...update, ...unmark, ...adviseOnEvidence(check, finding!, locatePlan(file))].join('; ')
  return { result, summary: withExcuses(summary, result.verdict.excuses ?? []), finding: { state, says, file } }
}
