/** Runs a matrix of cases and creates its record. */

import { type CaseRecord, type CiRecord, concludeMatrix } from '../../../results/ci/record.ts'
import { INTERRUPTION, type Reason } from '../../../results/contracts/outcome.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { shortenPath } from '../../../results/replay-command.ts'
import { pluralize } from '../../../results/report/text.ts'
import { wallTime } from '../../base/clock.ts'
import { computeDigest } from '../../base/digest.ts'
import type { Executor } from '../../executor/executor.ts'
import type { Progress } from '../../run/progress.ts'
import type { Shard } from '../../search/memory/order.ts'
import type { Case } from './case.ts'
import { describeJob, recordCaseNotRun } from './case-record.ts'
import type { CiConfig } from './config.ts'
import { type RunnerOptions, runCases } from './runner.ts'
import { TimeBudget } from './time-budget.ts'
import { UNFINISHED, type UnfinishedReports } from './unfinished.ts'

export interface MatrixOptions extends Pick<RunnerOptions, 'hunt' | 'folder' | 'signal'> {
  /** The configuration file and its content. */
  readonly source: string
  readonly config: CiConfig
  /** The cases of all shards, and those of this one. */
  readonly all: readonly Case[]
  readonly cases: readonly Case[]
  readonly shard: Shard | undefined
  readonly executor: Executor
  readonly progress: Progress
  readonly reports: UnfinishedReports
}

export const runMatrix = async (options: MatrixOptions): Promise<CiRecord> => {
  const { source, config, all, cases, shard, reports, executor, signal } = options
  const { budget: budgetMs } = config
  const startedAt = wallTime()
  const timeBudget = new TimeBudget(budgetMs)
  const concurrency = executor.concurrency.bind(executor)
  const printLine = (line: string): void => options.progress.printLine(line)
  const matrixDigest = computeDigest(...all.map(({ name }) => `${name}\n`)).slice(0, 16)
  const createRecord = (records: readonly CaseRecord[], problems: readonly Reason[]): CiRecord => ({
    ...describeJob(startedAt, Math.round(timeBudget.tookMs()), source),
    output: shortenPath(options.folder),
    matrixDigest,
    ...omitUndefined({ shard, budgetMs }),
    ...concludeMatrix(all.length, records, problems),
  })
  const soFar = new Map(cases.map((one) => [one, recordCaseNotRun(one, 'not run before the job was stopped')]))
  const createUnfinished = (): CiRecord => createRecord([...soFar.values()], [UNFINISHED])
  const onRecord = (one: Case, record: CaseRecord): void => {
    soFar.set(one, record)
    reports.update(createUnfinished, record.outcome === 'violation')
  }
  reports.update(createUnfinished)
  printLine(`${cases.length === all.length ? '' : `${cases.length} of `}${pluralize(all.length, 'test')}`)
  const records = await runCases({ ...options, timeBudget, printLine, onRecord }).finally(() => reports.stop())
  timeBudget.close()
  const left = signal.aborted ? [] : cases.filter((_, at) => records[at]!.result === 'not-run')
  const empty: Reason = { code: 'not-run', message: 'the configuration has no tests, so nothing was tested' }
  const problems = [...(all.length === 0 ? [empty] : []), ...(signal.aborted ? [INTERRUPTION] : [])]
  return {
    ...createRecord(records, problems),
    ...(left.length > 0 && { neededMs: Math.round(timeBudget.neededMs(left, concurrency)) }),
  }
}
