/** The console report at the end of a CI run: the cases that need attention, worst first, and then the counts. */
import chalk from 'chalk'
import { printableLine } from '../report/text.ts'
import {
  adviseOnFindings,
  describeCounts,
  describeRepeats,
  describeShard,
  describeSkippedCases,
  describeUntestedRules,
  describeUsedExcuses,
  listFindingRows,
} from './describe.ts'
import { type CaseRecord, type CiRecord, sortWorstFirst } from './record.ts'

/** Maximum number of cases that are printed in full. */
const MAX_DETAILED_CASES = 5
/** Maximum number of further cases, printed on one line each. */
const MAX_CASE_LINES = 100
/** Maximum length of a list of skipped cases, in characters. */
const MAX_SKIPPED_LENGTH = 3000

/** Returns the report without a trailing newline. Colours follow chalk's level. */
export const formatConsoleReport = (record: CiRecord): string => {
  const bad = sortWorstFirst(record.cases).filter(({ result }) => result !== 'passed')
  const detailed = bad.filter(({ detail }) => detail !== undefined).slice(0, MAX_DETAILED_CASES)
  const rest = bad.filter((one) => !detailed.includes(one) && one.result !== 'not-run')
  const left = rest.length - MAX_CASE_LINES
  const gaps = [...describeUntestedRules(record), ...describeUsedExcuses(record)].map((text) =>
    printableLine(text, 1000),
  )
  const findings = listFindingRows(record)
    .slice(0, MAX_CASE_LINES)
    .map(({ label, file, says }) => `${chalk.bold(label)}  ${printableLine(file, 300)}\n  ${printableLine(says, 600)}`)
  const levels = record.cases.flatMap(({ name, levels = [], page }) => {
    const lines = [...levels, ...(page ? [`page: ${record.output ?? '.'}/${page}`] : [])]
    return lines.length === 0 ? [] : [printableLine(name), ...lines.map((line) => `  ${printableLine(line, 300)}`)]
  })
  const shard = describeShard(record)
  return [
    ...detailed.map(detailOf),
    ...(rest.length === 0 ? [] : [rest.slice(0, MAX_CASE_LINES).map(formatCaseLine).join('\n')]),
    ...(left > 0 ? [`and ${left} more`] : []),
    ...describeSkippedCases(record).map((text) => chalk.yellow(printableLine(text, MAX_SKIPPED_LENGTH))),
    ...(gaps.length === 0 ? [] : [chalk.yellow(gaps.join('\n'))]),
    ...[findings, adviseOnFindings(record), levels].flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n'))),
    ...record.problems.map(({ message }) => chalk.red(printableLine(message))),
    `${shard === '' ? '' : `${shard}: `}${describeCounts(record.cases)} in ${Math.round(record.tookMs / 1000)} s`,
  ].join('\n\n')
}

const detailOf = (one: CaseRecord): string =>
  [chalk.bold(`== ${printableLine(one.name)}`), one.detail ?? '', describeRepeats(one)]
    .filter((part) => part !== '')
    .join('\n')

const colours: Readonly<Record<CaseRecord['result'], (text: string) => string>> = {
  violation: chalk.red,
  error: chalk.magenta,
  unknown: chalk.yellow,
  'not-run': chalk.yellow,
  passed: chalk.green,
}

/** Formats a case's result, name and message on one line. */
export const formatCaseLine = ({ result, name, says, expected }: CaseRecord): string =>
  `${colours[result](result.padEnd(9))}  ${printableLine(name, 120)}: ${printableLine(expected ?? says, 300)}`
