/** The generated part of docs/discoveries/hunts.md, from the records in corpus/hunted-projects.json. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatTable } from './markdown.ts'

/** The hunts of one project that schism does not ship. */
interface HuntedProject {
  readonly project: string
  readonly language: string
  readonly version: string
  readonly promise: string
  /** The lines that its owner has to write. */
  readonly lines: number
  /** The time from the start of the work to the first run with a verdict. */
  readonly minutes: number
  /** Whether the first command gave a run with a verdict. */
  readonly firstAttempt: boolean
  readonly cpuSeconds: number
  readonly runs: number
  readonly covered: string
  /** Markdown, with links relative to the page. */
  readonly result: string
  /** The number of distinct violations. */
  readonly violations: number
  /** How many of those schism or the test file had caused. */
  readonly falseAlarms: number
}

const RECORDS = join(import.meta.dirname, '../../corpus/hunted-projects.json')

const summarize = (projects: readonly HuntedProject[]): string => {
  const sum = (field: keyof HuntedProject): number =>
    projects.reduce((total, project) => total + Number(project[field]), 0)
  return (
    `We hunted ${projects.length} projects for ${Math.round(sum('cpuSeconds') / 60)} processor minutes in all, and ` +
    `${sum('firstAttempt')} ran at the first attempt. Of ${sum('violations')} distinct violations, ` +
    `${sum('falseAlarms')} were false alarms that schism or our test file had caused.`
  )
}

const formatProjects = (projects: readonly HuntedProject[]): readonly string[] =>
  formatTable(
    ['project', 'promise', 'to the first run', 'searched', 'result'],
    projects.map((one) => [
      `${one.project} ${one.version} (${one.language})`,
      one.promise,
      `${one.lines} lines, ${one.minutes} min`,
      `${one.runs} runs in ${one.cpuSeconds} s: ${one.covered}`,
      one.result,
    ]),
  )

export const describeHuntedProjects = (): string => {
  const groups: Record<string, readonly HuntedProject[]> = JSON.parse(readFileSync(RECORDS, 'utf8'))
  return [
    summarize(Object.values(groups).flat()),
    ...Object.entries(groups).flatMap(([heading, projects]) => ['', `## ${heading}`, '', ...formatProjects(projects)]),
  ].join('\n')
}
