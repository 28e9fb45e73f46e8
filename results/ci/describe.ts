/** Text helpers that all CI report formats share. */

import { mergeExcuses } from '../../checkers/core/excuses.ts'
import { appendTo } from '../../checkers/core/maps.ts'
import { backendTraits } from '../contracts/backends.ts'
import type { FindingState } from '../contracts/finding.ts'
import { describeExcuses } from '../report/excuses.ts'
import { listRuleTexts } from '../report/rules.ts'
import { pluralize } from '../report/text.ts'
import { tally } from '../tally.ts'
import { type CaseRecord, type CiRecord, countByResult } from './record.ts'

/**
 * Counts the cases by result, as in `1 violation, 2 errors, 40 passed`. Zero counts are omitted, except for `passed`.
 */
export const describeCounts = (cases: readonly CaseRecord[]): string => {
  const counts = countByResult(cases)
  const states = tally(cases.flatMap(({ findings = [] }) => findings.map(({ state }) => state)))
  const marked = (['known', 'fixed'] as const).flatMap((state) =>
    states.has(state) ? pluralize(states.get(state)!, `${state} bug`) : [],
  )
  const parts = [
    counts.violation > 0 ? pluralize(counts.violation, 'violation') : '',
    counts.error > 0 ? pluralize(counts.error, 'error') : '',
    counts.unknown > 0 ? `${counts.unknown} unknown` : '',
    counts['not-run'] > 0 ? `${counts['not-run']} not run` : '',
    `${counts.passed} passed${marked.length > 0 ? ` (${marked.join(', ')})` : ''}`,
  ]
  return parts.filter((part) => part !== '').join(', ')
}

export const formatMinutes = (ms: number): string =>
  ms < 120_000 ? `${Math.round(ms / 1000)} s` : `${(ms / 60_000).toFixed(1)} min`

/** For example `shard 2 of 3`; empty if the run is not sharded. */
export const describeShard = ({ shard }: CiRecord): string =>
  shard === undefined ? '' : `shard ${shard.index} of ${shard.of}`

/** Describes a case's verdict, the faults involved in its proof, and whether the verdict was expected. */
export const describeVerdict = ({ says, proofFaults = '', expected = '' }: CaseRecord): readonly string[] =>
  [says, proofFaults, expected].filter((part) => part !== '')

/** Says how often the violation reproduced when the schedule was rerun; empty if it was not rerun. */
export const describeRepeats = ({ again, backend }: CaseRecord): string => {
  if (again === undefined || again.runs === 0) return ''
  const [low, high] = again.interval.map((share) => `${Math.round(100 * share)} %`)
  const seeds = backendTraits[backend].isDeterministic ? ' with other seeds' : ''
  return `again in ${again.violations} of ${again.runs} runs of the same schedule${seeds} (95 % interval: ${low} to ${high})`
}

/** Truncates text to at most `bytes` bytes of UTF-8, and marks the cut with an ellipsis if it fits. */
export const truncateBytes = (text: string, bytes: number): string => {
  const all = Buffer.from(text)
  if (all.length <= bytes) return text
  const mark = Buffer.byteLength('…') > bytes ? '' : '…'
  let end = bytes - Buffer.byteLength(mark)
  // Do not split a character: UTF-8 continuation bytes begin with the bits 10.
  while (end > 0 && (all[end]! & 0xc0) === 0x80) end--
  return all.subarray(0, end).toString() + mark
}

/** Lists skipped cases grouped by reason, since there may be thousands, with the budget that all cases would need. */
export const describeSkippedCases = ({ cases, shard, neededMs }: CiRecord): readonly string[] => {
  const names = new Map<string, string[]>()
  for (const { result, says, name } of cases) if (result === 'not-run') appendTo(names, says, name)
  const all = shard === undefined ? 'all tests need' : 'all tests of this shard need'
  const needed = neededMs === undefined ? '' : ` (${all} a budget of about ${formatBudget(neededMs)})`
  return [...names].map(([says, some]) => {
    const more = some.length > MAX_NAMED_CASES ? ` and ${some.length - MAX_NAMED_CASES} more` : ''
    const named = some.slice(0, MAX_NAMED_CASES).join('; ')
    return `${pluralize(some.length, 'test')} ${says}${needed}: ${named}${more}`
  })
}

/** Formats a duration for `--budget`, rounded up: `50s`, `12m`. */
const formatBudget = (ms: number): string =>
  ms <= 120_000 ? `${Math.ceil(ms / 10_000) * 10}s` : `${Math.ceil(ms / 60_000)}m`

/** Maximum number of cases that are listed by name for each reason. */
const MAX_NAMED_CASES = 20

/** Names the rules that no case has tested for their system. A case that passes says nothing about them. */
export const describeUntestedRules = ({ cases }: CiRecord): readonly string[] =>
  [...new Set(cases.map(({ system }) => system))].flatMap((system) => {
    const rules = cases.flatMap((one) => (one.system === system ? (one.rules ?? []) : []))
    return listRuleTexts(rules, 'not-tested').map((text) => `not tested for ${system}: ${text}`)
  })

/** Adds up the excuses of all cases of each system. */
export const describeUsedExcuses = ({ cases }: CiRecord): readonly string[] =>
  [...Map.groupBy(cases, ({ system }) => system)].flatMap(([system, own]) =>
    describeExcuses(mergeExcuses(own.flatMap(({ excuses = [] }) => excuses))).map(
      (text) => `excused for ${system}: ${text}`,
    ),
  )

const FINDING_LABELS: Readonly<Record<FindingState, string>> = {
  new: 'new',
  open: 'still there',
  moved: 'still there',
  other: 'another bug',
  unknown: 'unknown',
  known: 'known',
  gone: 'not seen',
  fixed: 'fixed',
}

/** The findings of all cases, worst first. */
export const listFindingRows = ({ cases }: CiRecord) => {
  const found = cases.flatMap(({ findings = [], run }) => findings.map((one) => ({ ...one, run: one.run ?? run })))
  // A file's name has a digest of its plan, so a hunt that finds a saved bug again gives it the same name.
  const identify = (file = ''): string => file.split('/').slice(-2).join('/')
  const saved = new Set(found.flatMap(({ state, file }) => (state === 'open' && file ? identify(file) : [])))
  const all = found.filter(({ state, file }) => state !== 'new' || !saved.has(identify(file)))
  return Object.entries(FINDING_LABELS).flatMap(([wanted, label]) =>
    all
      .filter(({ state }) => state === wanted)
      .map(({ file = '', says, copy, run }) => ({ label, file, copy, run, says: says.replace(/^fixed: /, '') })),
  )
}

/** Says what to do with new findings, if there are any. */
export const adviseOnFindings = (record: CiRecord): readonly string[] =>
  listFindingRows(record).some(({ label }) => label === 'new')
    ? [
        'To guard against a new finding, copy its file to the folder "findings" of your project.',
        'To live with it for now, also add "known": "REASON" to the file.',
      ]
    : []

/**
 * Makes the paths at the end of a text report relative to the job's folder, which may be moved. Commands keep theirs,
 * with which they also work in the project.
 */
export const withPathsInJob = (report: string): string =>
  report.replaceAll(/^((?:run|messages|markdown|report) {2,}).*[/\\](?=runs[/\\]\d{8}T)/gm, '$1')
