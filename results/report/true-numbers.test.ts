/**
 * Compares every number of a report, and the series of its charts, with a naive computation from the lines of
 * `history.jsonl`. That computation shares no code with the reports.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import { defineRules, withRules } from '../../checkers/core/rule.ts'
import { successfulOperations } from '../../checkers/rules/situations.ts'
import { availabilityChecker } from '../../checkers/run/availability.ts'
import { createFaultEffectChecker } from '../../checkers/run/faults.ts'
import { createStatsChecker } from '../../checkers/run/stats.ts'
import { loadCatalog } from '../../harness/base/catalog.ts'
import { DEFAULT_CHECK_LIMITS, startLimits } from '../../harness/judge/limits.ts'
import { judgeHistory } from '../../harness/judge/record.ts'
import { planRun } from '../../harness/run/plan.ts'
import { runInMemory } from '../../harness/run/simulate.ts'
import { computeRunStats } from '../archive/numbers.ts'
import type { RunRecord, VerdictRecord } from '../contracts/run.ts'
import { readRunHistory } from '../formats/read.ts'
import { HistoryLog } from '../store.ts'
import { createTestFolder } from '../testing/folders.ts'
import { computeAvailability, computeThroughput, latencyQuantiles, type Series } from './page/charts/series.ts'
import { summarizeVerdict } from './proof-context.ts'
import { consoleReport } from './render/console.ts'
import { pageData } from './render/page-data.ts'
import { sampleRun } from './sample.test-helper.ts'
import { roundTripOperations } from './testing/operations.ts'

interface Line {
  readonly time: number
  readonly type: string
  readonly process: number | string
  readonly f: string
  readonly value: { readonly phase?: string; readonly kind?: string } | null
  readonly error?: string
}

const folder = createTestFolder()
let files = 0

const save = (history: History): string => {
  const path = join(folder, `${files++}.jsonl`)
  const log = new HistoryLog(path)
  for (const event of history) log.append(event)
  log.close()
  return path
}

const pickRank = (values: readonly number[], share: number): number | null =>
  values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] ?? null

const computeTruth = (path: string) => {
  const lines = readFileSync(path, 'utf8')
    .trim()
    .split('\n')
    .map((text): Line => JSON.parse(text))
  const calls = lines.flatMap(({ type, process, f, time }, at) => {
    if (type !== 'invoke' || process === 'nemesis') return []
    const end = lines.find((other, later) => later > at && other.process === process)
    return [{ f, from: time, to: end?.time ?? Infinity, outcome: end?.type ?? 'info', error: end?.error }]
  })
  const findPhase = (phase: string) => lines.find(({ f, value }) => f === 'observe' && value?.phase === phase)!.time
  const [main, recovery] = [findPhase('main'), findPhase('recovery')]
  const ok = calls.filter(({ outcome }) => outcome === 'ok')
  const select = (type: string, phase: string) => lines.filter((one) => one.type === type && one.value?.phase === phase)
  return {
    calls,
    ok,
    rate: ok.filter(({ to }) => main <= to && to <= recovery).length / ((recovery - main) / 1e9),
    faultStarts: select('invoke', 'inject').map(({ time }) => time),
    installed: select('ok', 'injected').length,
    planned: select('invoke', 'inject').length + select('info', 'skipped').length,
    kinds: [...new Set(calls.map(({ f }) => f))].map((f) => {
      const count = (outcome: string) => calls.filter((one) => one.f === f && one.outcome === outcome).length
      const took = ok.filter((one) => one.f === f).map(({ from, to }) => to - from)
      return { f, ok: count('ok'), fail: count('fail'), info: count('info'), took }
    }),
  }
}
type Truth = ReturnType<typeof computeTruth>

const toText = (count: number): string => count.toLocaleString('en-US')
const toNumber = (text: string | undefined): number => Number(text?.replaceAll(',', ''))

/** The page, the console and the sentence of JUnit. They must also be right once the history is gone. */
const compareTexts = (truth: Truth, run: RunRecord, verdict: VerdictRecord, history: History): void => {
  const { figures, kinds, rules } = pageData({ run, verdict, history })
  const text = stripVTControlCharacters(consoleReport({ run, verdict, history, folder })).replaceAll(/\s+/g, ' ')
  const figure = Object.fromEntries(figures.map(({ name, text }) => [name, text]))
  const rows = truth.kinds.map(({ f, ok, fail, info }) => [f, ...[ok, fail, info].map(toText)])
  expect(figure.operations).toBe(toText(truth.calls.length))
  expect(kinds.rows.map((row) => row.slice(0, 4))).toEqual(rows)
  for (const row of rows) expect(text).toContain(row.join(' '))
  expect(Math.abs(toNumber(figure['ok per second']) - truth.rate)).toBeLessThanOrEqual(truth.rate < 10 ? 0.051 : 0.501)
  expect(text).toContain(`${figure['ok per second']} ok operations a second`)
  expect(figure['faults installed']).toBe(truth.planned === 0 ? 'none' : `${truth.installed} of ${truth.planned}`)
  expect(text).toContain(truth.planned === 0 ? 'no faults' : `${truth.installed} of ${truth.planned} fault`)
  expect(rules.find((row) => row[2] === 'an operation that succeeded')![3]).toBe(toText(truth.ok.length))
  if (verdict.outcome === 'valid')
    expect(summarizeVerdict(run, verdict, history).says).toContain(` over ${toText(truth.calls.length)} operation`)
}

/** The console counts the answers for which the chart of availability dips, although it calls them answered. */
const compareLateAnswers = (
  { calls, kinds }: Truth,
  run: RunRecord,
  verdict: VerdictRecord,
  history: History,
): void => {
  const lateNs = new Map(kinds.map(({ f, took }) => [f, Math.max(1e8, 10 * (pickRank(took, 0.5) ?? 0))]))
  const late = calls
    .filter(({ outcome, error }) => outcome === 'ok' || (outcome === 'fail' && error === undefined))
    .filter(({ f, from, to }) => to - from > lateNs.get(f)!)
  const limits = startLimits(DEFAULT_CHECK_LIMITS)
  const { checkers } = judgeHistory('run', history, { availability: availabilityChecker }, limits)
  const text = consoleReport({ run, verdict: { ...verdict, checkers }, history, folder })
  expect(toNumber(/([\d,]+) late answer/.exec(text)?.[1] ?? '0')).toBe(late.length)
}

const compareJson = (truth: Truth, verdict: VerdictRecord, history: History): void => {
  const shown = computeRunStats(history)
  const stats = verdict.checkers.stats!.stats!
  expect(shown).toMatchObject({ operations: truth.calls.length, ok: truth.ok.length, okPerSecond: stats.okPerSecond })
  expect(shown.okPerSecond).toBeCloseTo(truth.rate, 2)
  for (const [nth, { took, ...counts }] of truth.kinds.entries()) {
    expect(shown.kinds[nth]).toMatchObject(counts)
    if (took.length === 0) continue
    for (const [name, share] of [
      ['p50', 0.5],
      ['p99', 0.99],
      ['max', 1],
    ] as const) {
      expect(shown.kinds[nth]!.latencyMs![name]).toBeCloseTo(pickRank(took, share)! / 1e6, 2)
      expect(stats[`latencyMs.${counts.f}.${name}`]).toBe(shown.kinds[nth]!.latencyMs![name])
    }
  }
}

/** Asserts each bin of a series. `compute` gets a test of whether a time lies in the bin, and the bounds in ns. */
const compareSeries = (
  { x, y, stepS }: Series,
  compute: (isInBin: (ns: number) => boolean, from: number, to: number) => readonly (number | null)[],
): void => {
  const round = (value: number | null | undefined) => (value == null ? value : Number(value.toFixed(6)))
  const bounds = x.slice(0, -1).map((s) => [s, s + stepS].map((edge) => Math.round(edge * 1e9)) as [number, number])
  expect(bounds.map((_, bin) => y.map((line) => round(line[bin])))).toEqual(
    bounds.map(([from, to]) => compute((ns) => from <= ns && ns < to, from, to).map(round)),
  )
}

const compareCharts = (
  { calls, ok, kinds, faultStarts }: Truth,
  page: ReturnType<typeof pageData>,
  history: History,
  zoom: number,
): void => {
  const { axis, endNs, faults } = page.timeline
  expect(faults.map(({ fromNs }) => fromNs)).toEqual(faultStarts)
  expect(axis.from).toBeLessThanOrEqual(Math.min(...faultStarts, calls[0]!.from))
  expect(page.errors.reduce((sum, { count }) => sum + count, 0)).toBe(calls.filter(({ error }) => error).length)
  const operations = roundTripOperations(history)
  const shown = { columns: operations.columns, f: undefined, endNs }
  const window = { from: (endNs * (1 - 1 / zoom)) / 2, to: (endNs * (1 + 1 / zoom)) / 2 }
  const rates = computeThroughput(shown, window)
  expect([rates.x[0]! * 1e9 <= window.from, rates.x.at(-1)! * 1e9 > window.to]).toEqual([true, true])
  compareSeries(rates, (isInBin) =>
    ['ok', 'fail', 'info'].map(
      (outcome) => calls.filter((one) => one.outcome === outcome && isInBin(one.to)).length / rates.stepS,
    ),
  )
  compareSeries(latencyQuantiles(shown, window, 'ok'), (isInBin) => {
    const took = ok.filter(({ from }) => isInBin(from)).map(({ from, to }) => Math.max(0.01, (to - from) / 1e6))
    return [0.5, 0.95, 0.99, 1].map((share) => pickRank(took, share))
  })
  const stallNs = new Map(kinds.map(({ f, took }) => [f, Math.max(1e8, 10 * (pickRank(took, 0.5) ?? 0))]))
  compareSeries(computeAvailability(shown, window, operations), (isInBin, from, to) => {
    const open = calls.filter((one) => one.from < to && one.to >= from)
    const answered = open
      .filter(({ outcome, error }) => outcome === 'ok' || (outcome === 'fail' && error === undefined))
      .filter((one) => isInBin(one.to) || one.to - one.from <= stallNs.get(one.f)!)
    return [open.length === 0 ? null : (100 * answered.length) / open.length]
  })
}

const compareAll = (run: RunRecord, generated: History, judge: (history: History) => VerdictRecord, zoom: number) => {
  const path = save(generated)
  const truth = computeTruth(path)
  const { history } = readRunHistory(path)
  const verdict = judge(history)
  compareTexts(truth, run, verdict, history)
  compareTexts(truth, run, verdict, History.from([]))
  compareJson(truth, verdict, history)
  compareLateAnswers(truth, run, verdict, history)
  compareCharts(truth, pageData({ run, verdict, history }), history, zoom)
}

const MS = 1e6
const call = fc.record({
  at: fc.integer({ min: 500, max: 5000 }),
  took: fc.oneof({ weight: 4, arbitrary: fc.integer({ min: 1, max: 20 }) }, fc.integer({ min: 1, max: 3000 })),
  end: fc.constantFrom('ok', 'ok', 'ok', 'refusal', 'fail', 'info', 'never'),
  f: fc.constantFrom('read', 'write'),
})
const fault = fc.record({ at: fc.integer({ min: 100, max: 3900 }), end: fc.constantFrom('ok', 'fail', 'skipped') })
type Drawn<T> = T extends fc.Arbitrary<infer Value> ? Value : never

const toCallEvents = ({ at, took, end, f }: Drawn<typeof call>, process: number): readonly EventInput[] => {
  const invoke = { type: 'invoke', process, f, value: null, time: at * MS } as const
  if (end === 'never') return [invoke]
  const error = end === 'fail' || end === 'info' ? { error: `error ${took}` } : {}
  return [invoke, { ...invoke, ...error, type: end === 'refusal' ? 'fail' : end, time: (at + took) * MS }]
}

const toFaultEvents = ({ at, end }: Drawn<typeof fault>, episode: number): readonly EventInput[] => {
  const event = { process: 'nemesis', f: 'kill', time: at * MS } as const
  if (end === 'skipped') return [{ ...event, type: 'info', value: { phase: 'skipped', episode, reason: 'no trigger' } }]
  const evidence = { held: end === 'ok', summary: 'gone' }
  return [
    { ...event, type: 'invoke', value: { phase: 'inject', episode, planned: {} } },
    { ...event, type: end, value: { phase: 'injected', episode, targets: ['n1'], evidence } },
  ]
}

const toPhaseEvent = (phase: string, at: number): EventInput => ({
  type: 'info',
  process: 'nemesis',
  f: 'observe',
  value: { kind: 'phase', phase },
  time: at * MS,
})

const rules = defineRules(
  { source: 'none' },
  { any: { says: 'works', broken: 'failed', situation: successfulOperations } },
)

test('the numbers and the charts of any history equal those computed from its lines', async () => {
  const { run } = sampleRun('register', { seconds: 1 })
  const calls = fc.array(call, { minLength: 1, maxLength: 40, size: 'max' })
  await fc.assert(
    fc.property(calls, fc.array(fault, { maxLength: 4 }), fc.constantFrom(1, 7), (drawn, faults, zoom) => {
      const phases = [toPhaseEvent('main', 100), toPhaseEvent('recovery', 4000)]
      const events = [...phases, ...drawn.flatMap(toCallEvents), ...faults.flatMap(toFaultEvents)]
      const checkers = {
        own: withRules([rules.any], () => ({ valid: true })),
        stats: createStatsChecker(),
        'run-faults': createFaultEffectChecker({ planned: faults.length, isLenient: true }),
      }
      const judge = (history: History) => judgeHistory('run', history, checkers, startLimits(DEFAULT_CHECK_LIMITS))
      compareAll(run, History.from(events.toSorted((a, b) => a.time! - b.time!)), judge, zoom)
    }),
    { numRuns: 40 },
  )
})

test.each([1, 2])('so do those of the simulated run with seed %i', async (seed) => {
  const catalog = await loadCatalog()
  const request = { system: 'raft', backend: 'sim', workload: 'register', options: {}, seed } as const
  const planned = planRun({ ...request, faults: ['kill'], timeLimitS: 20, rate: 20 }, catalog)
  const { run, history, verdict } = await runInMemory(planned, catalog)
  compareAll(run, history, () => verdict, 1)
})
