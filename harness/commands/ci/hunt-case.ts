/** A hunt as one test case, for `schism ci` and for `schism hunt --junit`. */

import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import type { CaseRecord } from '../../../results/ci/record.ts'
import { quote } from '../../../results/command-line.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { findingFiles } from '../../../results/finding.ts'
import { relativePath } from '../../../results/platform.ts'
import { pluralize } from '../../../results/report/text.ts'
import { formatParameters } from '../../../results/run-parameters.ts'
import { formatSystem } from '../../../results/user-system.ts'
import { formatPlugIns } from '../../run/own-files.ts'
import { describeViolation } from '../../search/guard/check.ts'
import type { Hunt } from '../../search/hunt/draw.ts'
import { describeCounts } from '../../search/loop/coverage.ts'
import { describeLevel } from '../../search/loop/levels.ts'
import type { HuntReport, SingleHuntRequest } from '../hunt.ts'
import { deriveOutcomeFields, recordCase } from './case-record.ts'

/**
 * Describes a hunt by its minimized run, or by the totals of all runs.
 * @param folder if given, the path of the minimized run is stored relative to this folder
 */
export const recordHunt = (request: SingleHuntRequest, report: HuntReport, folder?: string): CaseRecord => {
  const { hunt, coverage, summary, violation, minimized, campaign } = report
  const { tookMs, runs, rules } = coverage
  const place = formatHuntCommand(hunt, request)
  // CI services follow a case over time, so what names it must not depend on its outcome.
  const identity = {
    name: `hunt ${hunt.system}`,
    place,
    workload: hunt.workload ?? 'any',
    faults: hunt.faults?.join(',') ?? 'any',
    seed: request.parameters.seed ?? runs[0]?.seed ?? 0,
    ...omitUndefined({ levels: coverage.search.sweep?.levels.map(describeLevel) }),
  }
  if (minimized !== undefined) {
    const record = recordCase({ ...identity, run: minimized.run }, { ...minimized, tookMs }, folder, summary)
    if (record.detail === undefined) return { ...record, ...identity }
    const all = campaign ? [...campaign.findings.values()] : [minimized]
    const findings = all.map((one) => ({
      state: 'new' as const,
      says: describeViolation({ ...one, tookMs }),
      file: relativePath(process.cwd(), one.savedTo ?? join(one.folder, findingFiles.plan)),
    }))
    const reports = all.map(({ report }) => stripVTControlCharacters(report.text))
    const detail = [...reports, `found in ${pluralize(runs.length, 'run')} of ${place}`].join('\n\n')
    return { ...record, ...identity, findings, detail }
  }
  return {
    ...identity,
    command: place,
    system: hunt.system,
    backend: hunt.backend,
    ...deriveOutcomeFields(summary),
    says: violation?.anomaly.summary ?? summary.reasons[0]?.message ?? describeCounts(coverage),
    ...omitUndefined({ rules, expected: summary.expected }),
    tookMs,
    retried: [],
    environment: {},
  }
}

/** The command that repeats a hunt. Its system and options come from `hunt`, because the request may have secrets. */
export const formatHuntCommand = (hunt: Hunt, request: SingleHuntRequest): string => {
  const { parameters, planFile: plan, seeds, runs, budgetMs, level, campaign, all } = request
  const { expect } = parameters
  const budget = budgetMs && `${budgetMs / 1000}s`
  const search = Object.entries(omitUndefined({ plan, seeds, runs, budget, level, campaign }))
  const words = [
    ...formatSystem(hunt.userSystem ?? hunt.system),
    ...formatPlugIns(hunt.plugIns),
    ...formatParameters(parameters),
    ...(parameters.faults?.length === 0 ? ['--faults', 'none'] : []),
    ...Object.entries(hunt.options).flatMap(([name, value]) => ['--option', `${name}=${value}`]),
    ...search.flatMap(([name, value]) => [`--${name}`, String(value)]),
    ...(hunt.withoutFaults ? ['--without-faults', hunt.withoutFaults.join()] : []),
    ...(all ? ['--all'] : []),
    ...(expect === undefined ? [] : ['--expect', expect ? `violation:${expect}` : 'violation']),
  ]
  return `npx schism hunt ${words.map(quote).join(' ')}`
}
