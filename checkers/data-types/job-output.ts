/**
 * Checks that batch jobs produce "the same output as would have been produced by a non-faulting sequential execution"
 * (Dean and Ghemawat, "MapReduce", 2004, section 3.3). Each key is one job that counts the words of some texts.
 *
 * - `wrong-output`: a finished job has different counts than a sequential run, or lists a word twice.
 * - `lost`: the system does not know a job that it had accepted or reported earlier.
 * - `phantom`: a job exists that nobody has submitted.
 * - `unfinished`: a job still runs a grace period after the last fault.
 *
 * O(reads × words).
 */

import type { Checker, CheckerPlugin } from '../core/checker.ts'
import type { Key } from '../core/history/history.ts'
import { withRules } from '../core/rule.ts'
import { batchJobRules } from '../rules/work.ts'
import { defineOptions } from '../shared/checker-options.ts'
import { checkWorkLifecycle, graceOption } from '../shared/lifetime.ts'
import { defineRuleChecker, GRACE_MS } from '../shared/rules.ts'

export interface JobStatus {
  readonly state: 'unknown' | 'running' | 'done'
  /** For a finished job: the lines of all its output files, in any order. */
  readonly output?: readonly (readonly [word: string, count: number])[]
}

export type JobCall =
  /** Submits a job. Each string is one input split, with words separated by spaces. */
  | { readonly f: 'submit'; readonly key?: Key; readonly value: readonly string[] }
  | { readonly f: 'read'; readonly key?: Key; readonly value: JobStatus | null }

const isStatus = ({ state, output }: JobStatus): boolean =>
  state === 'done' ? Array.isArray(output) && output.every(Array.isArray) : ['unknown', 'running'].includes(state)

const formatCounts = (counts: Iterable<readonly [string, number]>): string =>
  [...counts]
    .map(([word, count]) => `${word} ${count}`)
    .sort()
    .join(', ') || 'nothing'

const countWords = (splits: readonly string[]): string => {
  const counts = new Map<string, number>()
  for (const word of splits.join(' ').match(/\S+/g) ?? []) counts.set(word, (counts.get(word) ?? 0) + 1)
  return formatCounts(counts)
}

export const createJobOutputChecker = (graceMs: number): Checker =>
  withRules(
    batchJobRules,
    defineRuleChecker<JobCall>(
      'job-output',
      { submit: ['a list of texts', Array.isArray], read: ['{state, output}', isStatus] },
      (job) => {
        const submits = job.updates.filter(({ outcome }) => outcome !== 'fail')
        const expected = submits.map(({ value }) => countWords(value))
        for (const read of job.reads) {
          job.meter.step()
          if (read.value.state !== 'done' || submits.length === 0) continue
          job.count('done', 1)
          const found = formatCounts(read.value.output!)
          if (!expected.includes(found))
            job.report(
              'wrong-output',
              `${job.name(read)} returned ${found}; a sequential run counts ${expected[0]}`,
              ...submits,
              read,
            )
        }
        return checkWorkLifecycle(job, 'job', graceMs)
      },
    ),
  )

export default {
  summary: 'every accepted job finishes, with the output of a sequential run',
  check: createJobOutputChecker(GRACE_MS),
  configurable: defineOptions(graceOption, (given) => createJobOutputChecker(given.settle)),
} satisfies CheckerPlugin
