/** `index.html`, the page of a CI job: its verdict, its findings, and a link to each hunt and run. */
import { locatePlan } from '../contracts/finding.ts'
import { outcomes } from '../contracts/outcome.ts'
import { withForwardSlashes } from '../platform.ts'
import type { PageFiles } from '../report/page-build.ts'
import {
  escapeHtml,
  formatUtc,
  renderHeader,
  renderLines,
  renderList,
  renderSection,
  renderStaticPage,
  type StaticPage,
  tag,
} from '../report/render/static-page.ts'
import { printableLine } from '../report/text.ts'
import { files } from '../store.ts'
import {
  adviseOnFindings,
  describeCounts,
  describeRepeats,
  describeShard,
  describeSkippedCases,
  describeUntestedRules,
  describeUsedExcuses,
  describeVerdict,
  formatMinutes,
  listFindingRows,
  withPathsInJob,
} from './describe.ts'
import { type CaseRecord, type CiRecord, ciFiles, listConclusions, sortWorstFirst } from './record.ts'

/** Returns the address of a file in the job's folder, or undefined if the folder lacks it. */
export type Locate = (path: string) => string | undefined

/** Begins the title of each such page, and so tells it from an `index.html` of the user. */
export const JOB_TITLE = 'schism ci: '

const STYLE = `
.problem{font-weight:600}.finding details{margin-top:4px}.finding details[open] summary{margin-bottom:4px}
.finding pre{background:var(--code);padding:8px;margin:6px 0}.finding{margin:18px 0}
.finding.error{border-color:var(--broken)}.finding.unknown{border-color:var(--unsure)}
.r-violation,.r-new,.r-still-there,.r-another-bug{color:var(--bad);font-weight:700}.r-error,.r-known{color:var(--broken)}
.r-unknown,.r-not-run{color:var(--unsure)}.r-passed,.r-fixed,.r-not-seen{color:var(--good)}
@media (min-width:701px){.list td{max-width:640px}.list td:first-child{width:90px}.list td:nth-child(2){min-width:240px}}
`

/** A matrix may have thousands of failures. The later ones leave their text to their reports. */
const MAX_DETAILED_CASES = 50

const link = (text: string, address: string | undefined): string =>
  address === undefined ? escapeHtml(text) : `<a href="${escapeHtml(address)}">${escapeHtml(text)}</a>`

const renderLabel = (text: string): string =>
  `<span class="r-${text.replace(' ', '-')}">${text.replace('-', ' ')}</span>`

const renderBullets = (texts: readonly string[]): readonly string[] => texts.map((text) => tag('p', text))

/** A run that has passed keeps only the text of its report. */
const locateRun = (run: string | undefined, locate: Locate): string | undefined =>
  run && [files.report, files.summary].map((name) => locate(`${run}/${name}`)).find(Boolean)

const isHunt = ({ page, levels }: CaseRecord): boolean => (page ?? levels) !== undefined

const renderHead = (record: CiRecord): readonly string[] => {
  const { config, startedAt, tookMs, problems, cases, code, schism } = record
  const worst = outcomes.find((outcome) => listConclusions(record).some((one) => one.outcome === outcome))!
  const isUnfinished = problems.some((problem) => problem.code === 'run-lost')
  const facts = [
    ['CI job', config && `of ${config}`].filter(Boolean).join(' '),
    describeShard(record),
    `started ${formatUtc(startedAt)}`,
    isUnfinished ? `as of ${formatMinutes(tookMs)} later` : `took ${formatMinutes(tookMs)}, exit code ${code}`,
    `schism ${schism}`,
  ]
  return renderHeader(
    isUnfinished && worst !== 'violation' ? 'unfinished' : worst,
    facts.filter(Boolean).join(', '),
    `${isUnfinished ? 'Not finished. So far: ' : ''}${describeCounts(cases)}`,
    problems.map(({ message }) => `<p class="problem">${escapeHtml(message)}</p>`),
  )
}

const renderFindings = (record: CiRecord, locate: Locate): readonly string[] => {
  const rows = listFindingRows(record).map(({ label, says, file, copy, run }) => [
    renderLabel(label),
    link(printableLine(says, 600), locateRun(run, locate)),
    `<code>${link(copy ?? file, copy && locate(withForwardSlashes(locatePlan(copy))))}</code>`,
  ])
  if (rows.length === 0) return []
  const advice = adviseOnFindings(record).join(' ')
  return [renderList(['state', 'what was found', 'file'], rows), ...(advice ? [tag('p', advice)] : [])]
}

const renderFailure = (one: CaseRecord, isDetailed: boolean, locate: Locate): string => {
  const { result, name, run, page, retried, command, detail } = one
  const texts = [...describeVerdict(one), describeRepeats(one), ...retried.map((why) => `tried again: ${why}`)]
  const address = locateRun(run, locate) ?? (page && locate(page))
  return [
    `<div class="finding ${result}"><p>${renderLabel(result)} <b>${link(name, address)}</b></p>`,
    ...renderBullets(texts.filter(Boolean)),
    tag('pre', command),
    isDetailed && detail
      ? `<details><summary>Report as text</summary>${renderLines(withPathsInJob(detail).split('\n'))}</details>`
      : '',
    !isDetailed && detail ? `<p class="quiet">Its report as text is left out here. ${ciFiles.record} has it.</p>` : '',
    '</div>',
  ].join('\n')
}

const renderFailures = ({ cases, output }: CiRecord, locate: Locate): readonly string[] => {
  const failed = sortWorstFirst(cases).filter(({ result }) => result !== 'passed' && result !== 'not-run')
  const parts = failed.map((one, nth) => renderFailure(one, nth < MAX_DETAILED_CASES, locate))
  if (output === undefined || !failed.some(({ command }) => command.includes(`${output}/`))) return parts
  return [
    ...parts,
    `<p class="quiet">Run the commands in this folder, or in your project with this folder in it or at ${tag('code', output)}.</p>`,
  ]
}

const renderHunts = ({ cases }: CiRecord, locate: Locate): readonly string[] => {
  const rows = sortWorstFirst(cases.filter(isHunt)).map(({ result, name, page, says, expected, levels = [] }) => [
    renderLabel(result),
    link(name, page && locate(page)),
    [escapeHtml(expected ?? says), ...levels.map((text) => `<span class="quiet">${escapeHtml(text)}</span>`)].join(
      '<br>',
    ),
  ])
  return rows.length === 0 ? [] : [renderList(['result', 'hunt', 'what was found, and how far it has searched'], rows)]
}

const renderRuns = ({ cases }: CiRecord, locate: Locate): readonly string[] => {
  const rows = sortWorstFirst(cases.filter((one) => !isHunt(one) && one.result !== 'not-run')).map(
    ({ result, name, run, says, expected }) => [
      renderLabel(result),
      link(name, locateRun(run, locate)),
      escapeHtml(printableLine(expected ?? says, 600)),
    ],
  )
  return rows.length === 0 ? [] : [renderList(['result', 'run', 'what was found'], rows)]
}

/** @param before HTML above the page, such as a server's navigation */
export const renderJobPage = (record: CiRecord, page: PageFiles, locate: Locate, before = ''): StaticPage =>
  renderStaticPage(page, {
    title: JOB_TITLE + describeCounts(record.cases),
    style: STYLE,
    body: [
      before,
      ...renderHead(record),
      ...renderSection('Findings', renderFindings(record, locate)),
      ...renderSection('Did not pass', renderFailures(record, locate)),
      ...renderSection('Not run', renderBullets(describeSkippedCases(record))),
      ...renderSection('Hunts', renderHunts(record, locate)),
      ...renderSection('Not tested', renderBullets(describeUntestedRules(record))),
      ...renderSection('Excused', renderBullets(describeUsedExcuses(record))),
      ...renderSection('Runs', renderRuns(record, locate)),
    ],
  })
