/**
 * The Markdown summary of a CI run: a headline with the counts, the cases that need attention (worst first), and a
 * table of the passed cases. It becomes GitHub's job summary, which GitHub discards entirely if it exceeds 1 MiB.
 * Untrusted text is escaped, so a value from the system under test cannot inject markup or @-mention a user.
 */
import { keepFirstLines, pluralize, printableLine } from '../report/text.ts'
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
  truncateBytes,
  withPathsInJob,
} from './describe.ts'
import { type CaseRecord, type CiRecord, ciFiles, sortWorstFirst } from './record.ts'

/** The size limit of the summary. GitHub accepts at most 1,048,576 bytes from one step. */
export const MAX_SUMMARY_BYTES = 1_000_000

/**
 * Renders the summary in at most `bytes` bytes. Paths are relative to the job's folder.
 * @param isInFolder false for a page of the CI service, from which no link can lead into the folder
 */
export const formatMarkdownSummary = (record: CiRecord, bytes = MAX_SUMMARY_BYTES, isInFolder = true): string => {
  const next = isInFolder
    ? `[${ciFiles.page}](${ciFiles.page}) leads to all reports`
    : `For all reports, download the job's folder and open ${code(ciFiles.page)}`
  const head = [`## ${titleOf(record)}`, '', `${factsOf(record)}. ${next}.`, ...problemsOf(record), ''].join('\n')
  const cases = sortWorstFirst(record.cases)
  const bad = cases.filter(({ result }) => result !== 'passed' && result !== 'not-run')
  const passed = cases.filter(({ result }) => result === 'passed')
  const blocks = [
    ...listFindingRows(record).map(
      ({ label, file, copy, says }, nth) =>
        `${nth === 0 ? FINDINGS_TABLE : ''}| **${label}** | ${code(copy ?? file)} | ${escapeMarkdown(says, 600)} |\n`,
    ),
    ...adviseOnFindings(record).map((text) => `\n${text}\n`),
    ...record.cases.flatMap(renderHunt),
    ...bad.map((one, at) => renderCase(one, at < MAX_DETAILED_CASES)),
    ...describeSkippedCases(record).map(
      (text) => `\n### ${resultLabels['not-run']}\n\n${escapeMarkdown(text, MAX_SKIPPED_LENGTH)}\n`,
    ),
    ...[...describeUntestedRules(record), ...describeUsedExcuses(record)].map(
      (text, nth) => `${nth === 0 ? '\n' : ''}- ${escapeMarkdown(text, 1000)}\n`,
    ),
    ...(passed.length === 0 ? [] : [TABLE]),
    ...passed.map(rowOf),
  ]
  return joinWithinLimit(truncateBytes(head, bytes), blocks, bytes)
}

/** Maximum number of cases that include their text report. */
const MAX_DETAILED_CASES = 20
const DETAIL_BYTES = 16_384
/** Maximum length of a list of skipped cases, in characters. */
const MAX_SKIPPED_LENGTH = 3000

const joinWithinLimit = (head: string, blocks: readonly string[], bytes: number): string => {
  const note = '\n\n*What is left does not fit here: see `ci.json`.*\n'
  let page = head
  let size = Buffer.byteLength(head)
  for (const block of blocks) {
    const more = Buffer.byteLength(block)
    if (size + more + Buffer.byteLength(note) > bytes) return truncateBytes(page + note, bytes)
    page += block
    size += more
  }
  return page
}

const titleOf = (record: CiRecord): string => {
  const shard = describeShard(record)
  return `schism: ${describeCounts(record.cases)}${shard === '' ? '' : ` (${shard})`}`
}

const factsOf = ({ schism, tookMs, config, cases, budgetMs }: CiRecord): string => {
  const budget = budgetMs === undefined ? '' : ` of a budget of ${formatMinutes(budgetMs)}`
  const version = schism.replaceAll(/[^\w.-]/g, '')
  return `${pluralize(cases.length, 'test')} of ${code(config)} in ${formatMinutes(tookMs)}${budget}, schism ${version}`
}

const problemsOf = ({ problems }: CiRecord): readonly string[] =>
  problems.flatMap(({ message }) => ['', `**${escapeMarkdown(message)}**`])

const resultLabels: Readonly<Record<CaseRecord['result'], string>> = {
  violation: '❌ violation',
  error: '⚠️ error',
  unknown: '❔ unknown',
  'not-run': '⏭️ not run',
  passed: '✅ passed',
}

const renderHunt = ({ name, levels = [], page }: CaseRecord): readonly string[] => {
  const lines = [...levels.map((line) => escapeMarkdown(line)), ...(page ? [`Page: ${code(page)}`] : [])]
  return lines.length === 0 ? [] : [`\n**${escapeMarkdown(name)}**\n\n${lines.map((line) => `- ${line}\n`).join('')}`]
}

/** Renders a case that did not pass. */
const renderCase = (one: CaseRecord, isDetailed: boolean): string => {
  const { result, name, command, run, retried, detail } = one
  const again = describeRepeats(one)
  const rows = [
    `\n### ${resultLabels[result]}: ${escapeMarkdown(name)}\n`,
    ...describeVerdict(one).map((text) => `${escapeMarkdown(text)}\n`),
    ...(again === '' ? [] : [`${escapeMarkdown(again)}\n`]),
    ...keepFirstLines(retried, 5, 'time').map((why) => `- tried again: ${escapeMarkdown(why)}`),
    `${block(printableLine(command, 4000))}\n`,
    ...(run === undefined ? [] : [`Run: ${code(run)}\n`]),
  ]
  if (isDetailed && detail !== undefined && detail !== '')
    rows.push(
      `<details><summary>Report</summary>\n\n${block(truncateBytes(withPathsInJob(detail), DETAIL_BYTES))}\n</details>\n`,
    )
  else if (detail) rows.push(`Its report is left out here. ${ciFiles.record} has it.\n`)
  return `${rows.join('\n')}\n`
}

const FINDINGS_TABLE = '\n| finding | file | what was found |\n| --- | --- | --- |\n'
const TABLE = '\n| passed | seed | took | what was found |\n| --- | --- | --- | --- |\n'

const rowOf = ({ name, seed, tookMs, says, expected }: CaseRecord): string =>
  `| ${escapeMarkdown(name)} | ${seed} | ${formatMinutes(tookMs)} | ${escapeMarkdown(expected ?? says)} |\n`

/** Escapes untrusted text: every character that is special in Markdown or HTML becomes an entity. */
const escapeMarkdown = (text: string, max?: number): string =>
  printableLine(text, max).replaceAll(SPECIAL, (found) => `${found.slice(0, -1)}&#${found.at(-1)!.codePointAt(0)};`)

/** Markup characters. Some are special only at the start of a line, in `www.` or before a word (`:smile:`). */
const SPECIAL = /[&<>"`*_{}[\]#!|~@\\$^]|:(?=\S)|^ *[-+=]|(?<=www)\.|(?<=^\d+)[.)]/gi

/** A code span is readable as plain text too. A backtick would end it, and a bar would end its cell in a table. */
const code = (text: string): string =>
  /^[^`|]+$/.test(text) ? `\`${printableLine(text)}\`` : `<code>${escapeMarkdown(text)}</code>`

/** A code block whose fence is longer than any run of backticks in the text. */
const block = (text: string): string => {
  const longest = Math.max(2, ...[...text.matchAll(/`+/g)].map(([run]) => run.length))
  const fence = '`'.repeat(longest + 1)
  return `${fence}text\n${text}\n${fence}`
}
