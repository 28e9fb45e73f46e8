/**
 * Loads runs recorded from real systems as report inputs, using the harness's own planner and checkers. One run was
 * saved in full, with its logs. For the others only the history was saved, so the plan is rebuilt from the command in
 * the README next to them.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Checker, unlimited } from '../../../checkers/core/checker.ts'
import type { History } from '../../../checkers/core/history/history.ts'
import { availabilityChecker } from '../../../checkers/run/availability.ts'
import { loadCatalog, loadPlugIn } from '../../../harness/base/catalog.ts'
import { explainViolation } from '../../../harness/judge/explanation.ts'
import { planWorkload } from '../../../harness/judge/plan-workload.ts'
import { makeVerdictRecord } from '../../../harness/judge/record.ts'
import { readEvidence } from '../../../harness/judge/report.ts'
import { judgeRules } from '../../../harness/judge/rules.ts'
import { planRun } from '../../../harness/run/plan.ts'
import type { RunRequest } from '../../../harness/run/request.ts'
import type { RunRecord, VerdictRecord } from '../../contracts/run.ts'
import { readHistory } from '../../formats/read.ts'
import { readRun } from '../../read-run.ts'
import { findRelevantSpans, nodeLogs } from '../node-logs.ts'
import type { PageInput } from '../render/page-data.ts'

const folder = join(import.meta.dirname, '../../../corpus/histories/recorded')

export type RecordedRunName = 'redis-sentinel-set' | 'redis-replica-reads' | 'etcd' | 'etcd-serializable-reads'

type RecordedRun = Required<Pick<PageInput, 'run' | 'verdict' | 'history' | 'logs'>>

/**
 * The finding of the tutorial for applications, with its messages and those of its passing run. Its verdict is the
 * stored one.
 */
export const recordedDoubleCharge = async (): Promise<PageInput> => {
  const at = join(folder, 'shop-double-charge')
  const [run, verdict] = [readRun(at), JSON.parse(readFileSync(join(at, 'verdict.json'), 'utf8'))]
  const { history } = readHistory(join(at, 'history.jsonl'))
  return { run, verdict, history, ...(await readEvidence(at, run, verdict, history)) }
}

/** A run, its history, its verdict and, where they were kept, its logs. */
export const recordedRun = async (name: RecordedRunName): Promise<RecordedRun> =>
  name === 'redis-sentinel-set' ? whole(name) : planned(name)

const whole = async (name: string): Promise<RecordedRun> => {
  const run = readRun(join(folder, name))
  const { history } = readHistory(join(folder, name, 'history.jsonl'))
  const logs = join(folder, name, 'logs')
  const verdict = await judged(run, history)
  const spans = findRelevantSpans(history, verdict)
  return { run, history, verdict, logs: nodeLogs(logs, run, spans) }
}

const planned = async (name: Planned): Promise<RecordedRun> => {
  const { history } = readHistory(join(folder, `${name}.jsonl`))
  const request: RunRequest = { ...common, ...requests[name] }
  const run: RunRecord = {
    ...planRun(request, await loadCatalog()),
    id: `20261120T093000-${request.system}-register-${request.seed}`,
    startedAt: '2026-11-20T09:30:00.000Z',
    environment: { schism: '0.1.0', node: 'v20.20.2', engine: 'docker 20.10.24' },
  }
  return { run, history, verdict: await judged(run, history), logs: [] }
}

type Planned = Exclude<RecordedRunName, 'redis-sentinel-set'>

const common = {
  workload: 'register',
  faults: ['partition'],
  timeLimitS: 14,
  rate: 100,
  concurrency: 10,
  operationTimeoutMs: 3000,
} as const

const requests: Readonly<Record<Planned, Pick<RunRequest, 'system' | 'seed' | 'options' | 'promise'>>> = {
  etcd: { system: 'etcd', seed: 31, options: {} },
  'etcd-serializable-reads': {
    system: 'etcd',
    seed: 22,
    options: { reads: 'serializable' },
    promise: 'linearizable',
  },
  'redis-replica-reads': {
    system: 'redis-sentinel',
    seed: 11,
    options: { reads: 'replica' },
    promise: 'linearizable',
  },
}

const judged = async (run: RunRecord, history: History): Promise<VerdictRecord> => {
  const workload = await loadPlugIn('workloads', run.workload)
  // These runs were recorded without the final recovery probe, so skip its checker.
  const { 'run-recovery': _, ...own } = planWorkload(run, workload!).checkers
  const checkers: Readonly<Record<string, Checker>> = { ...own, availability: availabilityChecker }
  const verdicts = Object.entries(checkers).map(
    ([name, check]) => [name, judgeRules(check.rules ?? [], check(history, unlimited), history)] as const,
  )
  const verdict = makeVerdictRecord(`results/runs/${run.id}`, Object.fromEntries(verdicts))
  return explainViolation(verdict, checkers, history, unlimited)
}
