/** Evaluates the schedules of cron. */
import { createRequire } from 'node:module'
import type { CronSchedule } from '../plugin/container.ts'

/**
 * Returns the first time after `dateMs` at which a job starts, in ms since 1970.
 * @throws Error if the schedule or its time zone is invalid
 */
export const findNextStart = ({ cron, timeZone = 'UTC' }: CronSchedule, dateMs: number): number => {
  // Loaded on demand, because few runs have such a job.
  const parser: typeof import('cron-parser') = createRequire(import.meta.url)('cron-parser')
  const options = { currentDate: new Date(dateMs), tz: timeZone }
  return parser.CronExpressionParser.parse(cron, options).next().getTime()
}

/** Returns the longest time between two of a job's first 60 starts, ms. @throws as `findNextStart` */
export const measurePeriodMs = (schedule: CronSchedule): number => {
  const starts = [findNextStart(schedule, 0)]
  while (starts.length <= 60) starts.push(findNextStart(schedule, starts.at(-1)!))
  return Math.max(...starts.slice(1).map((start, at) => start - starts[at]!))
}
