import stringWidth from 'string-width'
import { describe, expect, test } from 'vitest'
import { History } from '../../checkers/core/history/history.ts'
import { formatRunDifference } from '../report/difference-text.ts'
import { formatRunList } from '../report/runs-text.ts'
import { sampleRun } from '../report/sample.test-helper.ts'
import { type ComparedRun, diffRuns, runDifference } from './difference.ts'
import { computeRunStats } from './numbers.ts'
import type { RunRow } from './row.ts'
import { configurationKey, selectRuns } from './select.ts'

const sample = (workload: 'set' | 'register', faults = true) => sampleRun(workload, { seconds: 20, faults })

const side = ({ run, verdict, history }: ReturnType<typeof sample>, change: object = {}): ComparedRun => ({
  stored: { folder: `/runs/${run.id}`, run: { ...run, ...change }, verdict, missing: [] },
  numbers: computeRunStats(history),
})

describe('a comparison of two runs', () => {
  const set = sample('set')
  const register = sample('register', false)

  test('lists only the changed parameters, and ignores ids and clock origins', () => {
    const found = diffRuns(
      side(set, { clockOrigin: '2026-11-21T04:57:58.000Z' }),
      side(set, { seed: 7, id: 'other', rate: 99, clockOrigin: '2026-11-22T00:00:00.000Z' }),
    )
    expect(found.plan).toEqual([
      { field: 'rate', values: ['70', '99'] },
      { field: 'seed', values: ['45100', '7'] },
    ])
    expect([found.checkers, found.anomalies]).toEqual([[], []])
    expect(found.totals[0]).toEqual(found.totals[1])
    expect(runDifference.parse(found)).toEqual(found)
  })

  test('lists differences in parameters, verdicts, operations and faults', () => {
    const found = diffRuns(side(set), side(register))
    expect(runDifference.parse(found)).toEqual(found)
    expect(found.runs.map(({ outcome }) => outcome)).toEqual(['violation', 'valid'])
    expect(found.plan).toEqual(
      expect.arrayContaining([
        { field: 'system', values: ['redis-sentinel', 'etcd'] },
        { field: 'faults', values: ['partition', ''] },
        { field: 'options.reads', values: [null, 'linearizable'] },
        { field: 'schedule', values: ['1 episode: partition at 8 s', 'no episodes'] },
      ]),
    )
    expect(found.anomalies).toEqual([{ type: 'lost', checker: 'set', counts: [1, 0] }])
    expect(found.checkers).toEqual([
      { checker: 'set', valid: ['false', null] },
      { checker: 'linearizable', valid: [null, 'true'] },
    ])
    expect(found.faults).toEqual([{ fault: 'partition', planned: [1, 0], held: [1, 0] }])
    expect(found.kinds.map(({ f, values }) => [f, ...values.map((one) => one !== null)])).toEqual(
      expect.arrayContaining([
        ['add', true, false],
        ['write', false, true],
        ['read', true, true],
      ]),
    )
  })

  test('works when one run is damaged', () => {
    const broken: ComparedRun = {
      stored: { folder: '/runs/x', run: undefined, verdict: undefined, missing: ['no run.json'] },
      numbers: undefined,
    }
    const found = diffRuns(broken, side(set))
    expect(runDifference.parse(found)).toEqual(found)
    expect(found.runs[0]).toEqual({
      id: 'x',
      folder: '/runs/x',
      outcome: 'damaged',
      missing: ['no run.json'],
    })
    expect(found.totals[0]).toBeNull()
    expect(formatRunDifference(found, 120)).toMatch(/^A {2}damaged {2}x\n {3}no run\.json\nB {2}violation/)
  })

  test('is printed as tables that fit the given width', () => {
    const text = formatRunDifference(diffRuns(side(set), side(register)), 100)
    for (const row of text.split('\n')) expect(stringWidth(row), row).toBeLessThanOrEqual(100)
    expect(text).toMatch(/found +A +B\n {2}lost \(set\) +1 anomaly +no anomalies/)
    expect(text).toMatch(/ {2}partition +1 of 1 installed +-/)
  })
})

test('the statistics of a run match a direct count of its history', () => {
  const { history } = sample('register')
  const numbers = computeRunStats(history)
  const clients = [...history].filter(({ process }) => process !== 'nemesis')
  const many = (of: string, type: string) => clients.filter((event) => event.f === of && event.type === type).length
  expect(numbers.operations).toBe(clients.filter(({ type }) => type === 'invoke').length)
  for (const { f, ok, fail, info } of numbers.kinds)
    expect([ok, fail, info]).toEqual([many(f, 'ok'), many(f, 'fail'), many(f, 'info')])
  expect(numbers.faults).toEqual([{ fault: 'partition', planned: 1, held: 1, healed: 1 }])
  expect(numbers.leaderChanges).toBe(1)
  expect(computeRunStats(History.from([]))).toMatchObject({ operations: 0, kinds: [], faults: [] })
})

const row = (change: Partial<RunRow>): RunRow => ({
  id: 'r1',
  startedAt: '2026-01-01T00:00:00.000Z',
  system: 'etcd',
  systemVersion: '3',
  workload: 'register',
  faults: ['kill', 'pause'],
  options: { reads: 'fast' },
  cluster: 'containers',
  nodes: 5,
  seed: 1,
  timeLimitS: 60,
  rate: 200,
  concurrency: 10,
  schism: '1',
  promised: 'linearizable',
  outcome: 'valid',
  says: '',
  anomalies: [],
  ...change,
})

describe('run rows', () => {
  test('can be filtered by fields and by search words', () => {
    const rows = [
      row({ id: 'a' }),
      row({ id: 'b', system: 'raft', outcome: 'violation', says: 'Stale read' }),
      row({ id: 'c', faults: ['kill'], seed: 9, startedAt: '2026-03-01T00:00:00.000Z' }),
    ]
    const ids = (...[chosen]: [Parameters<typeof selectRuns>[1]]) => selectRuns(rows, chosen).map(({ id }) => id)
    expect(ids({})).toEqual(['a', 'b', 'c'])
    expect(ids({ systems: ['raft', 'chain'] })).toEqual(['b'])
    expect(ids({ faults: ['pause', 'kill'] })).toEqual(['a', 'b'])
    expect(ids({ outcomes: ['violation'], workloads: ['register'] })).toEqual(['b'])
    expect(ids({ seed: 9 })).toEqual(['c'])
    expect(ids({ search: 'STALE raft' })).toEqual(['b'])
    expect(ids({ search: 'reads=fast etcd' })).toEqual(['a', 'c'])
    expect(ids({ search: 'stale etcd' })).toEqual([])
  })

  test('have the same configuration key regardless of seed, start time, version and fault order', () => {
    const of = (change: Partial<RunRow>) => configurationKey(row(change))
    const same = { seed: 5, startedAt: '2027', systemVersion: '4', faults: ['pause', 'kill'] }
    expect(of({ ...same, id: 'x', outcome: 'violation' })).toBe(of({}))
    const others: readonly Partial<RunRow>[] = [
      { faults: ['kill'] },
      { options: { reads: 'slow' } },
      { nodes: 3 },
      { rate: 1 },
      { cluster: 'simulated' },
      { template: 'x' },
    ]
    for (const other of others) expect(of(other), JSON.stringify(other)).not.toBe(of({}))
  })

  test('are printed with their full id and without terminal control sequences', () => {
    const id = 'x'.repeat(120)
    const nasty = 'a\u001b[2J\u202eb'
    const texts = formatRunList([row({ id, outcome: 'violation', says: nasty, faults: [nasty] })], 150)
    expect(texts).toHaveLength(2)
    expect(texts[1]).toContain(`  ${id}  VIOLATION  `)
    for (const bad of ['\u001b[2J', '\u202e']) expect(texts.join('')).not.toContain(bad)
  })
})
