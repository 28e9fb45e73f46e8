/**
 * Reads a schedule from a file: handwritten, a finding's `plan.json`, a run's `run.json` (as planned) or its
 * `executed.json` (as executed, with the actual nodes and times).
 */

import { z } from 'zod'
import { withMigration } from '../../../results/contracts/migrations.ts'
import { executedSchedule, type Schedule, schedule, toReplaySchedule } from '../../../results/contracts/schedule.ts'
import { refuseDeepNesting } from '../../../results/formats/rounded-numbers.ts'
import { type FileRules, readTextFile } from '../../../results/regular-file.ts'
import { messageOf, UsageError } from '../../base/errors.ts'
import { describeUnreadable, UsageErrors } from '../../base/input-errors.ts'
import { checkSchedule, formatFirstIssue, formatIssues, type ScheduleContext } from './check.ts'

/**
 * Reads a schedule for a system.
 * @throws UsageError naming the file, the field, what was found and what was expected
 */
export const readSchedule = (file: string, system: string, context: ScheduleContext): Schedule => {
  const content = readContent(file)
  if (content.system !== undefined && content.system !== system)
    throw new UsageError(`${file}: made for the system ${content.system}, not for ${system}`)
  return checkSchedule(file, content, context)
}

/** A plan may be any JSON, so the schema can only list all types. */
const explainMissingPlan = (issue: string): string =>
  issue.replace(
    /(?<=\.plan: )expected string or .*, found nothing$/,
    `found nothing, expected the fault's settings, as in "fault": "kill", "plan": {"targets": ["n1"]}` +
      '; a schedule has no short forms such as kill:n1',
  )

/** Examples for the parts of a schedule, by the issue that a wrong type causes there. */
const EXAMPLES: readonly (readonly [RegExp, string])[] = [
  [/^(expected object|episodes: expected array)/, '{"episodes": [{"at": 1, "for": 2, …}]}'],
  [/\.(when|until|aim): expected object/, '{"on": "leader-change"}'],
  [/\.(at|for|lasts|plus|within): expected number/, '1.5 (in seconds)'],
]

const addExample = (issue: string): string => {
  const [, example] = EXAMPLES.find(([pattern]) => pattern.test(issue)) ?? []
  return example === undefined ? issue : `${issue}; for example ${example}`
}

const readContent = (file: string): Schedule => {
  const found = readJson(file)
  const wasExecuted = typeof found === 'object' && found !== null && 'executed' in found
  if (wasExecuted) {
    const result = withMigration('executed', executedSchedule).safeParse(found)
    if (!result.success) throw new UsageError(`${file}: ${formatFirstIssue(result.error)}`)
    return toReplaySchedule(result.data)
  }
  const isWithin = typeof found === 'object' && found !== null && 'schedule' in found
  const format = isWithin ? ('violates' in found ? 'finding' : 'run') : 'plan'
  const migrated = withMigration(format, z.unknown()).safeParse(found)
  if (!migrated.success) throw new UsageError(`${file}: ${formatFirstIssue(migrated.error)}`)
  const result = schedule.safeParse(isWithin ? (migrated.data as typeof found).schedule : migrated.data)
  if (!result.success)
    throw new UsageErrors(formatIssues(result.error).map((line) => `${file}: ${addExample(explainMissingPlan(line))}`))
  const { system, title } = isWithin
    ? (found as Readonly<Record<string, unknown>>)
    : ({} as Readonly<Record<string, unknown>>)
  return {
    ...result.data,
    ...(typeof system === 'string' && { system }),
    ...(typeof title === 'string' && { title }),
  }
}

/** Reads a JSON file, by default one that the user has named. @throws UsageError naming the file */
export const readJson = (file: string, rules: FileRules = { followsLinks: true }): unknown => {
  let text: string
  try {
    text = readTextFile(file, rules)
  } catch (error) {
    throw new UsageError(describeUnreadable(file, error))
  }
  try {
    return refuseDeepNesting(JSON.parse(text) as unknown)
  } catch (error) {
    const what = error instanceof SyntaxError ? explainSyntaxError(error, text) : messageOf(error)
    throw new UsageError(`${file}: ${what}`)
  }
}

/** Node names only the position in the whole text. */
const explainSyntaxError = ({ message }: SyntaxError, text: string): string => {
  const [, problem = message, position] = /^(.*) in JSON at position (\d+)/.exec(message) ?? []
  const line = position && ` in line ${text.slice(0, Number(position)).split('\n').length}`
  const isJavaScript = /^\s*\/[/*]|,\s*[\]}]/m.test(text)
  return `not JSON: ${problem}${line ?? ''}${isJavaScript ? '; JSON allows no comments and no trailing commas' : ''}`
}
