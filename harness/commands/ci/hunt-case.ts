/** A hunt as one test case, for `schism ci` and for `schism hunt --junit`. */

import type { CaseRecord } from '../../../results/ci/record.ts'
import { quote } from '../../../results/command-line.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { formatParameters } from '../../../results/run-parameters.ts'
import { formatSystem } from '../../../results/user-system.ts'
import { formatPlugIns } from '../../run/own-files.ts'
import { describeCounts } from '../../search/hunt/coverage.ts'
import type { Hunt } from '../../search/hunt/draw.ts'
import type { HuntReport, SingleHuntRequest } from '../hunt.ts'
import { deriveOutcomeFields, recordCase } from './case-record.ts'

/**
 * Describes a hunt by its minimized run, or by the totals of all runs.
 * @param folder if given, the path of the minimized run is stored relative to this folder
 */
export const recordHunt = (request: SingleHuntRequest, report: HuntReport, folder?: string): CaseRecord => {
  const { hunt, coverage, summary, violation, minimized } = report
  const { tookMs, runs, rules } = coverage
  const name = `hunt ${hunt.system}`
  const place = formatHuntCommand(hunt, request)
  if (minimized !== undefined) {
    const { run } = minimized
    const one = { name, place, run, faults: run.faults.join(',') || 'none' }
    return recordCase(one, { ...minimized, tookMs }, folder, summary)
  }
  return {
    name,
    place,
    command: place,
    system: hunt.system,
    workload: hunt.workload ?? 'any',
    faults: hunt.faults?.join(',') ?? 'any',
    backend: hunt.backend,
    seed: runs[0]?.seed ?? 0,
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
  const { parameters, planFile: plan, seeds, runs, budgetMs, campaign, all } = request
  const budget = budgetMs && `${budgetMs / 1000}s`
  const search = Object.entries(omitUndefined({ plan, seeds, runs, budget, campaign }))
  const words = [
    ...formatSystem(hunt.userSystem ?? hunt.system),
    ...formatPlugIns(hunt.plugIns),
    ...formatParameters(parameters),
    ...(parameters.faults?.length === 0 ? ['--faults', 'none'] : []),
    ...Object.entries(hunt.options).flatMap(([name, value]) => ['--option', `${name}=${value}`]),
    ...search.flatMap(([name, value]) => [`--${name}`, String(value)]),
    ...(hunt.withoutFaults ? ['--without-faults', hunt.withoutFaults.join()] : []),
    ...(all ? ['--all'] : []),
  ]
  return `npx schism hunt ${words.map(quote).join(' ')}`
}
