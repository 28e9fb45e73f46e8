/**
 * `ci.json`, the output of `schism ci`, with one record per case. All other reports (HTML, JUnit, Markdown,
 * annotations) are generated from it, including the merged reports of several shards.
 */

import { z } from 'zod'
import { readJson } from '../archive/read-json.ts'
import { reasonSchema } from '../archive/verdict.ts'
import { backendNames } from '../contracts/backends.ts'
import { usedExcuses } from '../contracts/excuses.ts'
import { findingStatus } from '../contracts/finding.ts'
import { withMigration } from '../contracts/migrations.ts'
import {
  type Conclusion,
  deriveConclusion,
  exitCodeOf,
  hasReason,
  outcomes,
  type Reason,
  VALID,
} from '../contracts/outcome.ts'
import { judgedRule } from '../contracts/rules.ts'
import { storedVersions } from '../contracts/versions.ts'
import { violationRateSchema } from '../contracts/violation-share.ts'

export { ciFiles } from './files.ts'

const count = z.number().int().nonnegative()

/** The label of a case in reports. It follows from the outcome and its reasons: see `toCaseResult`. */
export const caseResult = z.enum(['passed', 'violation', 'error', 'unknown', 'not-run'])
export type CaseResult = z.infer<typeof caseResult>

export const toCaseResult = (conclusion: Conclusion): CaseResult => {
  const { outcome } = conclusion
  if (outcome === 'valid') return 'passed'
  if (outcome === 'violation' || outcome === 'error') return outcome
  if (hasReason(conclusion, 'not-run')) return 'not-run'
  // An expected violation that was not found counts as an error, because the test itself is then broken.
  return hasReason(conclusion, 'not-reproduced') ? 'error' : 'unknown'
}

const caseFinding = findingStatus.extend({
  run: z.string().optional().describe('for a new finding: folder of its minimized run, relative to this file'),
  copy: z.string().optional().describe('for a new finding: its file, relative to this file'),
})

export const caseRecord = z.object({
  name: z.string().describe('unique name, also across shards'),
  place: z.string().describe('entry of the configuration, such as `runs.0`, or folder of the finding'),
  system: z.string(),
  workload: z.string(),
  faults: z.string().describe('`none`, faults separated by commas, a template, or a plan file'),
  backend: z.enum(backendNames),
  seed: z.number().int(),
  command: z.string().describe('command that repeats the test'),
  outcome: z.enum(outcomes).describe('an expected violation that was found is `valid`'),
  reasons: z.array(reasonSchema).readonly().default([]),
  result: caseResult.describe('label in reports'),
  code: count.describe('exit code that this test would give alone'),
  says: z.string().describe('verdict in one sentence, or the reason why there is none'),
  proofFaults: z.string().optional().describe('for a violation: faults that were active during its proof'),
  rules: z.array(judgedRule).readonly().optional().describe('each rule, and whether it was tested and held'),
  excuses: usedExcuses.optional(),
  expected: z.string().optional().describe('expected violation, and whether it was found'),
  findings: z.array(caseFinding).optional().describe('the finding that was checked, or those that a hunt has made'),
  levels: z.array(z.string()).optional().describe('for a hunt: how far each level was searched'),
  page: z.string().optional().describe('for a hunt: its HTML page, relative to this file'),
  detail: z.string().optional().describe('text report, if the test did not pass'),
  tookMs: z.number().nonnegative().describe('duration, including retries'),
  retried: z.array(z.string()).describe('infrastructure failures after which the test was retried'),
  again: violationRateSchema.optional().describe('repetitions of the run with the violation'),
  run: z.string().optional().describe('folder of the run, relative to this file'),
  environment: z.record(z.string(), z.string()).describe('version, image digest, kernel, …'),
})
export type CaseRecord = z.infer<typeof caseRecord>

export const ciRecord = z.object({
  version: z.literal(storedVersions.ci),
  schism: z.string().describe('version of schism'),
  startedAt: z.string().describe('ISO 8601'),
  tookMs: z.number().nonnegative(),
  host: z.string(),
  config: z.string().describe('configuration file'),
  output: z.string().optional().describe('folder of this file, as the commands name it'),
  shard: z.object({ index: count, of: count }).optional().describe('part of the tests that was run; the first is 1'),
  matrix: count.describe('number of tests in all shards'),
  matrixDigest: z.string().optional().describe('digest of the names of all tests; shards must agree on it'),
  budgetMs: z.number().optional(),
  neededMs: z.number().optional().describe('if the budget was too short: estimated time for all tests'),
  problems: z.array(reasonSchema).describe('errors outside of the tests, such as a missing shard'),
  code: count.describe('exit code'),
  cases: z.array(caseRecord),
})
export type CiRecord = z.infer<typeof ciRecord>

/** The conclusions that determine the exit code of a CI run or a shard. An empty shard is not an error. */
export const listConclusions = ({ cases, problems }: Pick<CiRecord, 'cases' | 'problems'>): readonly Conclusion[] => [
  VALID,
  deriveConclusion(problems),
  ...cases,
]

/** The results of a record, with their exit code. @param matrix the number of cases in all shards */
export const concludeMatrix = (matrix: number, cases: readonly CaseRecord[], problems: readonly Reason[]) => {
  const results = { matrix, problems: [...problems], cases: [...cases] }
  return { ...results, code: exitCodeOf(listConclusions(results)) }
}

/** Counts the cases by result. */
export const countByResult = (cases: readonly CaseRecord[]): Readonly<Record<CaseResult, number>> => {
  const counts = { passed: 0, violation: 0, error: 0, unknown: 0, 'not-run': 0 }
  for (const { result } of cases) counts[result]++
  return counts
}

const severity: readonly CaseResult[] = ['violation', 'error', 'unknown', 'not-run', 'passed']

/** Stable sort by severity, worst first. */
export const sortWorstFirst = (cases: readonly CaseRecord[]): readonly CaseRecord[] =>
  cases.toSorted((a, b) => severity.indexOf(a.result) - severity.indexOf(b.result))

/** Reads a `ci.json` file. @throws StoreError naming the file and the first field that is wrong */
export const readCiRecord = (path: string): CiRecord => readJson(path, withMigration('ci', ciRecord))
