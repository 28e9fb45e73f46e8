/** Creates the record of a case from its run, and the first fields of the record of a job. */
import { hostname } from 'node:os'
import { stripVTControlCharacters } from 'node:util'
import { type CaseRecord, toCaseResult } from '../../../results/ci/record.ts'
import { type Conclusion, deriveConclusion, exitCodeOf, type Reason } from '../../../results/contracts/outcome.ts'
import { storedVersions } from '../../../results/contracts/versions.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { relativePath } from '../../../results/platform.ts'
import { version } from '../../base/version.ts'
import { describeResult, type RunResult } from '../../executor/executor.ts'
import { type CombinedConclusion, concludeRuns } from '../../judge/conclusions.ts'
import { formatBriefly } from '../../judge/report.ts'
import { findSuspicion } from '../../search/loop/suspicions.ts'
import type { Case } from './case.ts'

export const describeJob = (startedAt: Date, tookMs: number, config: string) => ({
  version: storedVersions.ci,
  schism: version,
  startedAt: startedAt.toISOString(),
  tookMs,
  host: hostname(),
  config,
})

/** Derives a case's result and exit code from its outcome and reasons. */
export const deriveOutcomeFields = ({ outcome, reasons }: Conclusion) => ({
  outcome,
  reasons,
  result: toCaseResult({ outcome, reasons }),
  code: exitCodeOf([{ outcome, reasons }]),
})

/** Creates the record of a finished case. @param folder if given, the run's path is stored relative to this folder */
export const recordCase = (
  one: Case,
  result: RunResult,
  folder?: string,
  summary: CombinedConclusion = concludeRuns([result.verdict], one.run.expect),
): CaseRecord => {
  const { run = one.run, report } = result
  const detail = summary.outcome === 'valid' ? undefined : report && stripVTControlCharacters(formatBriefly(report))
  return {
    ...describeCase({ ...one, run }),
    ...deriveOutcomeFields(summary),
    says: describeResult(result),
    ...omitUndefined({
      proofFaults: report?.proofFaults,
      rules: result.verdict.rules,
      excuses: summary.excuses,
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

/** The record of a case that was stopped. With a suspected violation among its reasons, it must not look skipped. */
export const recordStoppedCase = (one: Case, says: string, reasons: readonly Reason[]): CaseRecord => {
  const suspicion = findSuspicion(reasons)
  if (suspicion === undefined) return recordCaseNotRun(one, says)
  const suspected = { ...deriveOutcomeFields(deriveConclusion([suspicion])), says: `${suspicion.message}; ${says}` }
  return { ...recordCaseNotRun(one, says), ...suspected }
}

const describeCase = ({ name, place, faults, run }: Case) => {
  const { system, workload, backend, seed, command } = run
  return { name, place, system, workload, faults, backend, seed, command }
}
