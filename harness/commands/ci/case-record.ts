/** Creates the record of a case from its run. */
import { stripVTControlCharacters } from 'node:util'
import { backendTraits } from '../../../results/backends.ts'
import { type CaseRecord, toCaseResult } from '../../../results/ci/record.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { describeOtherMachine } from '../../../results/machine.ts'
import { type Conclusion, deriveConclusion, exitCodeOf, type Reason } from '../../../results/outcome.ts'
import { relativePath } from '../../../results/platform.ts'
import { describeResult, type RunResult } from '../../executor/executor.ts'
import { type CombinedConclusion, concludeRuns } from '../../judge/conclusions.ts'
import type { Case } from './case.ts'

/** Derives a case's result and exit code from its outcome and reasons. */
export const deriveOutcomeFields = ({ outcome, reasons }: Conclusion) => ({
  outcome,
  reasons,
  result: toCaseResult({ outcome, reasons }),
  code: exitCodeOf([{ outcome, reasons }]),
})

/**
 * Computes the outcome of a case from its run. If the case replays a finding of a real bug, a valid run passes: the bug
 * is fixed.
 */
export const concludeCase = (one: Case, result: RunResult): CombinedConclusion => {
  const { run, finding } = one
  const summary = concludeRuns([result.verdict], run.expect)
  const isGone = finding !== undefined && run.expect === undefined && summary.outcome === 'valid'
  if (!isGone) return summary
  const difference = compareWithFinding(one, result)
  const expected = difference ? `not found with other seeds either; ${difference}` : 'no longer reproduces'
  return { ...summary, expected }
}

/** Says how the machine of a replay on virtual time differs from that of its finding; undefined if it does not. */
export const compareWithFinding = ({ finding }: Case, { run }: RunResult): string | undefined =>
  run && backendTraits[run.backend].dependsOnMachine
    ? describeOtherMachine(finding?.exactOn ?? {}, run.environment)
    : undefined

/** Creates the record of a finished case. @param folder if given, the run's path is stored relative to this folder */
export const recordCase = (
  one: Case,
  result: RunResult,
  folder?: string,
  summary = concludeCase(one, result),
): CaseRecord => {
  const { run = one.run, report } = result
  const detail = summary.outcome === 'valid' ? undefined : report && stripVTControlCharacters(report.text)
  return {
    ...describeCase({ ...one, run }),
    ...deriveOutcomeFields(summary),
    says: describeResult(result),
    ...omitUndefined({
      proofFaults: report?.proofFaults,
      rules: result.verdict.rules,
      expected: summary.expected,
      detail,
      run: result.folder && (folder === undefined ? result.folder : relativePath(folder, result.folder)),
    }),
    tookMs: Math.round(result.tookMs),
    retried: [],
    environment: result.run ? { version: run.systemVersion, ...run.environment } : {},
  }
}

/** The record of a case that never started, or that was stopped without a result. */
export const recordCaseNotRun = (one: Case, says: string, more: readonly Reason[] = []): CaseRecord => ({
  ...describeCase(one),
  ...deriveOutcomeFields(deriveConclusion([...more, { code: 'not-run', message: says }])),
  says,
  tookMs: 0,
  retried: [],
  environment: {},
})

const describeCase = ({ name, place, faults, run }: Case) => {
  const { system, workload, backend, seed, command } = run
  return { name, place, system, workload, faults, backend, seed, command }
}
