/** The systematic search on a made-up worker, whose requests depend on how long it has idled. */
import { expect, test } from 'vitest'
import { testExcuse } from '../../../checkers/testing/excuses.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { virtualTimeBackend } from '../../backends/virtual-time/backend.ts'
import { loadCatalog } from '../../base/catalog.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { RecordedIdleTime, Recording } from '../../plugin/recording.ts'
import { ConfigurationSampler } from '../hunt/configurations.ts'
import type { Hunt } from '../hunt/draw.ts'
import { Knowledge } from '../hunt/knowledge.ts'
import { Variety } from '../hunt/variety.ts'
import { measureSweep } from '../loop/levels.ts'
import { withPlans } from '../testing/worker.ts'
import { describeAge, excuseAges } from './age.ts'
import { Sweep } from './sweep.ts'

const catalog = await loadCatalog()
const hunt: Hunt = {
  system: 'dbos',
  backend: 'virtual-time',
  timeLimitS: 20,
  options: { stages: '2' },
  faults: ['request:delay'],
  abilities: virtualTimeBackend.listAbilities({}),
}
const SAMPLE = [0, 1, 0, 1].map((thread, nth) => ({
  f: 'start',
  key: 0,
  value: { stages: Array(1 + nth).fill('step') },
  thread,
  at: 0.1 + nth,
}))

interface Worker {
  /** The first call after this much idle time renews a token. */
  readonly tokenS?: number
  /** A timer cleans up after this much idle time. */
  readonly cleanupS?: number
  readonly timers?: RecordedIdleTime['timers']
  /** Whether it is suspended from the 100th second until the last 20. */
  readonly polls?: boolean
  readonly systemCalls?: number
  readonly mayLogIn?: true
  hasExpired?(run: RunRecord): boolean
}

const toEvents = (sent: readonly (readonly [words: string, at: number])[]): Recording['events'] =>
  sent
    .toSorted((a, b) => a[1] - b[1])
    .map(([words, at], number) => ({ type: 'request', number, from: 'w1', to: 'p1', words, at }))

const record = ({ schedule }: RunRecord, worker: Worker): Recording => {
  const { tokenS = Infinity, cleanupS = Infinity, timers = [], polls } = worker
  const { calls = SAMPLE, idle } = schedule
  const made = calls.map((call) => ({ ...call, endS: call.at + 0.01, outcome: 'ok' as const }))
  const writes = calls.map(({ at }) => ['WRITE', at + 0.002] as const)
  if (idle === undefined) return { calls: made, events: toEvents(writes), endS: 5 }
  const first = calls.find(({ at }) => at >= idle.at)
  const suspension = polls && idle.for > 200 ? { afterS: 100, forS: idle.for - 120 } : undefined
  const firesS = suspension ? Math.max(cleanupS, idle.for - 20) : cleanupS
  const events = toEvents([
    ...writes,
    ...(first && idle.for > tokenS ? [['RENEW', first.at + 0.001] as const] : []),
    ...(firesS > idle.for && firesS < idle.for + 3 ? [['CLEAN', idle.at + firesS - idle.for] as const] : []),
  ])
  const idled = {
    ...{ atS: idle.at, forS: idle.for, ...(suspension && { suspension }) },
    timers: timers.filter(({ afterS }) => afterS < idle.for),
    events: toEvents(firesS < idle.for ? [['CLEAN', firesS]] : []),
  }
  return { calls: made, events, endS: 5, idle: idled }
}

const search = (worker: Worker) => {
  const knowledge = new Knowledge(hunt, withPlans(catalog, { mayLogIn: worker.mayLogIn === true }))
  const sweep = new Sweep(knowledge)
  const samples = new ConfigurationSampler(
    knowledge,
    new Variety(hunt, catalog),
    { shared: 1, takeNew: () => 2 },
    sweep,
  )
  const aged: RunRecord['schedule'][] = []
  let runsBeforeHour = 0
  for (let chosen = samples.next(); typeof chosen !== 'string'; chosen = sweep.next()) {
    const { run, learn } = chosen
    if (run.schedule.idle) aged.push(run.schedule)
    else if (aged.length === 1) runsBeforeHour++
    const excuses = worker.hasExpired?.(run) ? [{ name: 'expired', count: 1 }] : []
    const result = {
      verdict: { valid: true, outcome: 'valid', reasons: [], excuses },
      activity: { faults: { any: run.schedule.episodes.length } },
      tookMs: 1,
      cost: { systemCalls: worker.systemCalls ?? 0 },
      recording: record(run, worker),
    } as unknown as RunResult
    void learn!(result)
    sweep.noteRunner(run, result)
  }
  const faulted = aged.filter(({ episodes }) => episodes.length === 1)
  return {
    aged,
    runsBeforeHour,
    faulted,
    hits: [...new Set(faulted.map(({ episodes, idle }) => `${Object(episodes[0]!.plan).request} ${idle!.for}`))],
    excuse: excuseAges(sweep.age.summarize()),
    line: describeAge(measureSweep(sweep)!.scope.age!),
  }
}

test('a system that shows nothing new idles three times, and gets no faults then', () => {
  const { aged, line } = search({})
  expect(aged.map(({ idle, episodes }) => [idle!.for, episodes.length])).toEqual(
    [59.6, 3599.6, 86_399.6].map((s) => [s, 0]),
  )
  expect(line).toBe('the system became 24 h old')
})

test('if idling is costly, the likeliest faults of the young system come before the greater ages', () => {
  expect(search({}).runsBeforeHour).toBe(0)
  expect(search({ systemCalls: 100_000 }).runsBeforeHour).toBeGreaterThan(0)
})

test('a renewal without a timer gets faults and a rival, at the first age that has it', () => {
  const { hits, faulted } = search({ tokenS: 1800 })
  expect(hits).toEqual(['RENEW 3599.6'])
  expect(faulted.every(({ episodes, idle }) => episodes[0]!.at! >= idle!.at)).toBe(true)
  const countOldCalls = ({ calls, idle }: RunRecord['schedule']) => calls!.filter(({ at }) => at > idle!.at).length
  expect(faulted.some((one) => one.calls!.length < SAMPLE.length && countOldCalls(one) === 2)).toBe(true)
})

test('calls begin just before a timer, unless a young run has seen its kind', () => {
  const timers = [5, 700].map((s) => ({ node: 'w1', kind: `${s}`, afterS: s, waitS: s }))
  const { aged, line } = search({ timers })
  expect(aged.map(({ idle }) => idle!.for)).toEqual([59.6, 3599.6, 86_399.6, 699.6])
  expect(line).toContain('calls began just before 1 timer')
})

test('a request that comes while the system idles gets faults in a run that wakes just before it', () => {
  expect(search({ cleanupS: 777 }).hits).toEqual(['CLEAN 776.6'])
})

test('a timer that a suspension has made late is looked for at the usual periods, or else is named as unsearched', () => {
  expect(search({ cleanupS: 890, polls: true }).hits).toEqual(['CLEAN 889.6'])
  const { hits, line } = search({ cleanupS: 777, polls: true })
  expect(hits).toEqual([])
  expect(line).toBe(
    'the system became 24 h old, but only 1.7 min without a suspension of all nodes; ' +
      'no faults at 1 request or sync that only idling has shown',
  )
})

test('if early state expires, the system idles before its first call, and the summary says so', () => {
  const hasExpired = ({ schedule: { idle } }: RunRecord) => idle !== undefined && idle.at > 0.1 && idle.for > 1800
  const { hits, faulted, line, excuse } = search({ tokenS: 1800, hasExpired })
  expect(excuse.count).toBe(0)
  expect(hits).toEqual(['RENEW 3599.6'])
  expect(faulted.every(({ idle, calls }) => calls![0]!.at > idle!.at)).toBe(true)
  expect(line).toContain('after 1 h, the test fails by itself')
})

const hasOldLogin = ({ schedule: { idle } }: RunRecord) => idle !== undefined && idle.for > 1800 && !idle.beforeSetup

test('if the login expires, the setup waits for the end of the idle time, and that age gets its faults', () => {
  const { hits, faulted, excuse } = search({ tokenS: 1800, mayLogIn: true, hasExpired: hasOldLogin })
  expect([hits, excuse.count]).toEqual([['RENEW 3599.6'], 0])
  for (const { idle } of faulted) expect(idle).toEqual({ at: 0, for: 3599.6, beforeSetup: true })
})

testExcuse('unsearched-age', 'a renewal that breaks under a fault, at an age at which the login has expired', () => {
  const { hits } = search({ tokenS: 1800, mayLogIn: true, hasExpired: hasOldLogin })
  return hits.some((hit) => hit.startsWith('RENEW')) ? 'violation' : 'valid'
})

test('each age at which the test always fails gets no faults, and is counted', () => {
  const { faulted, excuse } = search({ tokenS: 1800, hasExpired: ({ schedule }) => (schedule.idle?.for ?? 0) > 1800 })
  expect(faulted).toEqual([])
  expect(excuse).toEqual({ name: 'unsearched-age', count: 2, detail: 'after 1 h and 24 h of idling' })
})
