/** A hunt as one test case, for `schism ci` and for `schism hunt --junit`. */

import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import type { CaseRecord } from '../../../results/ci/record.ts'
import { findingFiles } from '../../../results/contracts/finding.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { relativePath } from '../../../results/platform.ts'
import { pluralize } from '../../../results/report/text.ts'
import { formatBriefly } from '../../judge/report.ts'
import { describeViolation } from '../../search/guard/check.ts'
import { describeCounts } from '../../search/loop/coverage.ts'
import { describeFaultsHit, formatHeadline } from '../../search/loop/headline.ts'
import { describeLevel, listLevels } from '../../search/loop/levels.ts'
import { findSuspicion, toReason } from '../../search/loop/suspicions.ts'
import type { MinimizedFinding } from '../../search/minimize/minimize.ts'
import type { HuntReport } from '../hunt.ts'
import { formatHuntCommand, type HuntProgress, type SingleHuntRequest } from '../hunt-request.ts'
import type { Case } from './case.ts'
import { deriveOutcomeFields, recordCase, recordStoppedCase } from './case-record.ts'

const recordNewFinding = (one: MinimizedFinding, folder: string | undefined) => {
  const file = one.savedTo ?? join(one.folder, findingFiles.plan)
  return {
    state: 'new' as const,
    says: describeViolation({ ...one, tookMs: 0 }),
    file: relativePath(process.cwd(), file),
    ...(folder !== undefined && { run: relativePath(folder, one.folder), copy: relativePath(folder, file) }),
  }
}

/** Describes a hunt that has not ended, so that a job that is killed still has its page and its findings. */
export const recordRunningHunt = (
  one: Case,
  { page, found, unminimized, suspicion }: HuntProgress,
  folder: string,
): CaseRecord => {
  const [first] = found
  const record = first
    ? recordCase(one, { ...first, tookMs: 0 }, folder)
    : unminimized
      ? { ...recordCase(one, unminimized.violation.result, folder), command: unminimized.replay }
      : recordStoppedCase(one, 'not finished before the job was stopped', suspicion ? [toReason(suspicion)] : [])
  return {
    ...record,
    page: relativePath(folder, page),
    ...(record.outcome === 'violation' && { findings: found.map((finding) => recordNewFinding(finding, folder)) }),
  }
}

/**
 * Describes a hunt by its minimized run, or by the totals of all runs.
 * @param folder if given, the paths of the page and of the minimized run are stored relative to this folder
 */
export const recordHunt = (request: SingleHuntRequest, report: HuntReport, folder?: string): CaseRecord => {
  const { hunt, coverage, summary, violation, minimized, campaign, page } = report
  const { tookMs, runs, rules } = coverage
  const place = formatHuntCommand(hunt, request)
  const levels = [...describeFaultsHit(coverage.search.least!), ...listLevels(coverage.search).map(describeLevel)]
  // CI services follow a case over time, so what names it must not depend on its outcome.
  const identity = {
    name: `hunt ${hunt.system}`,
    place,
    workload: hunt.workload ?? 'any',
    faults: hunt.faults?.join(',') ?? 'any',
    seed: request.parameters.seed ?? runs[0]?.seed ?? 0,
    ...omitUndefined({
      levels: levels.length > 0 ? levels : undefined,
      page: page && (folder === undefined ? page : relativePath(folder, page)),
    }),
  }
  if (minimized !== undefined) {
    const record = recordCase({ ...identity, run: minimized.run }, { ...minimized, tookMs }, folder, summary)
    if (record.detail === undefined) return { ...record, ...identity, rules }
    const all = campaign ? [...campaign.findings.values()] : [minimized]
    const findings = all.map((one) => recordNewFinding(one, folder))
    const reports = all.map(({ report }) => stripVTControlCharacters(formatBriefly(report)))
    const detail = [...reports, `found in ${pluralize(runs.length, 'run')} of ${place}`].join('\n\n')
    return { ...record, ...identity, rules, findings, detail }
  }
  const reason = findSuspicion(summary.reasons) ?? summary.reasons[0]
  const [suspicion] = coverage.suspicions
  return {
    ...identity,
    command: suspicion?.replay ?? place,
    system: hunt.system,
    backend: hunt.backend,
    ...deriveOutcomeFields(summary),
    says: violation?.anomaly.summary ?? formatHeadline(reason?.message ?? describeCounts(coverage), coverage.search),
    ...omitUndefined({ rules, excuses: summary.excuses, expected: summary.expected }),
    tookMs,
    retried: [],
    environment: {},
  }
}
