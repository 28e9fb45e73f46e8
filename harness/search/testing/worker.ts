/** A made-up worker for tests of searches. Each call sends some requests, and the real faults list their points. */

import type { RunRecord } from '../../../results/contracts/run.ts'
import { virtualTimeBackend } from '../../backends/virtual-time/backend.ts'
import type { Catalog } from '../../base/catalog.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { Job } from '../../executor/job.ts'
import type { Recording } from '../../plugin/recording.ts'
import type { Plan } from '../../plugin/workload.ts'
import { planRun } from '../../run/plan.ts'
import { readRequestPlan } from '../../run/schedule/built-in.ts'
import { loadSystem } from '../../targets/resolve.ts'
import type { CheckOptions } from '../guard/check.ts'
import type { PlannedFinding } from '../guard/plan.ts'
import { drawRun, type Hunt } from '../hunt/draw.ts'

export const target = await loadSystem({ system: 'dbos' })

/** The catalog, with these fields in the plan of each workload. */
export const withPlans = (catalog: Catalog, fields: Partial<Plan>): Catalog => ({
  ...catalog,
  workloads: new Map(
    [...catalog.workloads].map(([name, workload]) => [
      name,
      { ...workload, plan: (context) => ({ ...workload.plan(context), ...fields }) },
    ]),
  ),
})

export const hunt: Hunt = {
  system: 'dbos',
  backend: 'virtual-time',
  timeLimitS: 20,
  options: {},
  abilities: virtualTimeBackend.listAbilities({}),
}

export const CALL = { f: 'start', key: 0, value: { stages: ['step'] }, thread: 0, at: 0.1 }

/** A finding whose call is repeated after a lost answer to this request. */
export const findAt = (request: string, more = {}): PlannedFinding => {
  const episodes = [
    { at: 0.05, for: 0.1, fault: 'request:lose-answer', plan: { from: 'worker', to: 'postgres', request, ...more } },
  ]
  const schedule = { episodes, calls: [CALL] }
  const run = planRun({ ...drawRun(hunt, 1, target.catalog), timeLimitS: 1, schedule }, target.catalog)
  return { run, target, episodes, rule: { checker: 'once', type: 'duplicated' }, measured: { violations: 4, runs: 4 } }
}

export const describeFaults = ({ schedule }: Pick<RunRecord, 'schedule'>): string =>
  schedule.episodes.map(({ fault, plan }) => `${fault} ${readRequestPlan(plan).request}`).join(' + ')

export interface Code {
  readonly requests: readonly string[]
  /** For a fault such as `request:lose CHARGE`: the request that is then sent twice, which is a violation. */
  readonly repeats?: Readonly<Record<string, string>>
  /** Like `repeats`, for a request that is then never sent. */
  readonly omits?: Readonly<Record<string, string>>
  /** The reason why a run has no verdict, if any. */
  readonly doubt?: (run: RunRecord) => string | false
}

const record = (run: RunRecord, sent: readonly string[], hit: readonly string[]): Recording => {
  const calls = run.schedule.calls ?? [CALL]
  const link = { from: 'w1', to: 'p1' }
  const requests = calls.flatMap(({ at }) => sent.map((words, nth) => ({ words, at: at + (nth + 1) / 1000 })))
  return {
    calls: calls.map((call) => ({ ...call, endS: call.at + 0.01, outcome: 'ok' })),
    events: [
      ...hit.map((words) => ({ type: 'trap', at: 0, request: { ...link, words } }) as const),
      ...requests.flatMap(({ words, at }, number) => [
        { type: 'request', number, ...link, words, at } as const,
        { type: 'answer', number, words: 'done', at: at + 0.0005 } as const,
      ]),
    ],
  }
}

const execute = (run: RunRecord, { requests, repeats = {}, omits = {}, doubt }: Code): RunResult => {
  const { episodes } = run.schedule
  const named: string[] = episodes.flatMap(({ plan }) => readRequestPlan(plan).request ?? [])
  const hasHit = named.every((words) => requests.includes(words))
  const repeated = repeats[describeFaults(run)]
  const omitted = omits[describeFaults(run)]
  const sent = repeated ? [...requests, repeated] : requests.filter((words) => words !== omitted)
  const code = doubt?.(run) || (!hasHit && 'fault-without-effect')
  const verdict =
    repeated || omitted
      ? {
          valid: false,
          outcome: 'violation',
          anomalies: [{ checker: 'once', type: 'duplicated', summary: repeated ?? omitted, ops: [] }],
        }
      : code && { valid: 'unknown', outcome: 'unknown', reasons: [{ code, message: code }] }
  const effective = hasHit ? episodes : []
  return {
    run,
    build: requests.join(),
    verdict: { valid: true, outcome: 'valid', anomalies: [], reasons: [], ...verdict },
    activity: {
      faults: Object.fromEntries(effective.map(({ fault }) => [fault, 1])),
      effectiveEpisodes: [...effective.keys()],
      calls: [],
    },
    executed: { executed: [] },
    recording: record(run, sent, hasHit ? named : []),
    tookMs: 1,
  } as unknown as RunResult
}

/** What a search needs to run this code. */
export const openWorker = (code: Code): CheckOptions => ({
  executor: { backlog: () => 1, run: async ({ spec }: Job) => execute(spec as RunRecord, code) },
  printLine() {},
  signal: new AbortController().signal,
})
