/** The systematic search with the real faults, on a made-up worker whose requests a function lists. */
import { expect, test } from 'vitest'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { virtualTimeBackend } from '../../backends/virtual-time/backend.ts'
import { loadCatalog } from '../../base/catalog.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { Recording } from '../../plugin/recording.ts'
import { ConfigurationSampler } from '../hunt/configurations.ts'
import { drawRun, type Hunt } from '../hunt/draw.ts'
import { Knowledge } from '../hunt/knowledge.ts'
import { Variety } from '../hunt/variety.ts'
import { describeLevelReached, describeSweep, measureSweep } from '../loop/levels.ts'
import { SweepQueue, type Task } from './agenda.ts'
import { Sweep } from './sweep.ts'

const catalog = await loadCatalog()
const hunt: Hunt = {
  system: 'dbos',
  backend: 'virtual-time',
  timeLimitS: 20,
  options: { stages: '2' },
  abilities: virtualTimeBackend.listAbilities({}),
}

const START = { f: 'start', key: 0 }
const SAMPLE = [0, 1].map((thread) => ({
  ...START,
  value: { stages: Array(1 + thread).fill('step') },
  thread,
  at: 0.1 + thread,
}))

const TASK = { level: 2, rank: 0, groups: [], goal: { unit: 'place' }, episodes: [], kind: 'probe' } as unknown as Task

const describeFaults = ({ schedule }: RunRecord): string =>
  schedule.episodes.map(({ fault, plan }) => `${fault} ${Object(plan).request}`).join(' + ')

/** The worker polls once. Each call reads and writes, and the worker retries a write whose answer was lost. */
const record = (run: RunRecord): Recording => {
  const calls = run.schedule.calls ?? SAMPLE
  const retries = describeFaults(run).startsWith('request:lose-answer WRITE')
  const sent = [
    ...calls.flatMap(({ at }) =>
      ['READ', 'WRITE', ...(retries ? ['RETRY'] : [])].map((words, nth) => ({
        words,
        at: at + (nth + 1) / 1000,
      })),
    ),
    { words: 'POLL', at: 1.5 },
  ]
  return {
    calls: calls.map((call) => ({ ...call, endS: call.at + 0.01, outcome: 'ok' })),
    events: sent.flatMap(({ words, at }, number) => [
      {
        type: 'request',
        number,
        from: 'w1',
        to: 'p1',
        words,
        name: words.toLowerCase(),
        at,
        isRead: words === 'READ',
      } as const,
      { type: 'answer', number, words: 'done', at: at + 0.0005 } as const,
    ]),
  }
}

const search = (faults: readonly string[], takesEffect = (_: RunRecord) => true, see = record, ending = {}) => {
  const knowledge = new Knowledge({ ...hunt, faults }, catalog)
  const sweep = new Sweep(knowledge)
  const seeds = { shared: 1, takeNew: () => 2 }
  const samples = new ConfigurationSampler(knowledge, new Variety(hunt, catalog), seeds, sweep)
  const runs: RunRecord[] = []
  for (let chosen = samples.next(); typeof chosen !== 'string'; chosen = sweep.next()) {
    const { run, learn } = chosen
    runs.push(run)
    const activity = { faults: { any: takesEffect(run) ? run.schedule.episodes.length : 0 } }
    const verdict = { valid: true, outcome: 'valid', reasons: [] }
    void learn!({
      verdict,
      activity,
      tookMs: 1,
      recording: see(run),
      ...(run.schedule.episodes.length > 0 && ending),
    } as unknown as RunResult)
  }
  return {
    runs: runs.filter(({ schedule }) => schedule.episodes.length > 0),
    cases: sweep.agenda.listCases(),
    levels: measureSweep(sweep)!.levels,
    lines: describeSweep(measureSweep(sweep)!.units).slice(1),
  }
}

test('each distinct request is lost once, the last one of a call first, and background work last', () => {
  const { runs, lines } = search(['request:lose'])
  const once = runs.filter(({ schedule }) => !Object(schedule.episodes[0]!.plan).times)
  expect(once.map(describeFaults)).toEqual(['request:lose WRITE', 'request:lose READ', 'request:lose POLL'])
  // The second call replaces the first, so it has more to lose.
  expect(runs.map(({ schedule }) => schedule.calls!.length).slice(0, 2)).toEqual([2, 2])
  expect(lines).toEqual(['  3 kinds of requests: 3 lost, 3 lost many times; none left'])
})

test('the summary counts the pairs of many calls, and does not list them', () => {
  const tried = Object.fromEntries(Array.from({ length: 36 }, (_, at) => [`call${at % 6} and call${at}`, 2]))
  expect(describeSweep([{ unit: 'order of two calls', places: 80, tried, left: 8 }])).toEqual([
    '  80 orders of two calls: 72 tried, in 36 ways; 8 cases left',
  ])
})

test.each([
  ['survived', 'is valid', true, {}],
  ['undecided', 'is valid, but the fault has missed', false, {}],
  ['undecided', 'has no verdict', true, { verdict: { valid: 'unknown', outcome: 'unknown', reasons: [] } }],
  ['undecided', 'had a violation only as a branch', true, { isDoubted: true }],
  ['known', 'shows a known finding', true, { isKnown: true }],
  ['broken', 'has a violation', true, { verdict: { valid: false, outcome: 'violation', reasons: [] } }],
])('the map marks a request as %s if its run %s', (mark, _, takesEffect, ending) => {
  const { cases } = search(['request:lose'], () => takesEffect, record, ending)
  expect(new Set(cases.map((one) => one.mark))).toEqual(new Set([mark]))
  expect(cases).toContainEqual(
    expect.objectContaining({ row: expect.stringMatching(/^\w+ → \w+: write$/), column: 'lost' }),
  )
})

test('a request that only a fault reveals gets a second fault', () => {
  const faults = search(['request:lose-answer']).runs.map(describeFaults)
  expect(faults.filter((one) => one.includes('+'))).toEqual(['request:lose-answer WRITE + request:lose-answer RETRY'])
})

test('a second call runs while the first one waits for each of its answers', () => {
  const pairs = search(['request:delay-answer']).runs.filter(
    ({ schedule }) => new Set(schedule.calls!.map(({ thread }) => thread)).size === 2,
  )
  expect(pairs.map(describeFaults)).toEqual(
    expect.arrayContaining(['request:delay-answer READ', 'request:delay-answer WRITE']),
  )
  for (const {
    schedule: {
      calls,
      episodes: [held],
    },
  } of pairs) {
    expect(calls![1]!.at).toBeGreaterThan(calls![0]!.at + 0.002)
    expect(calls![1]!.at + 0.1).toBeLessThan(held!.at! + held!.for)
  }
})

/** The runs with the calls of two clients. */
const listRaces = (...faults: string[]) =>
  search(faults).runs.filter(({ schedule }) => new Set(schedule.calls!.map(({ thread }) => thread)).size === 2)

test('a second call overtakes each write of the first one, and later each read', () => {
  const held = listRaces('request:delay').filter(
    ({ schedule }) => schedule.calls![1]!.at < schedule.calls![0]!.at + 0.02,
  )
  expect([...new Set(held.map(describeFaults))]).toEqual(['request:delay WRITE', 'request:delay READ'])
})

test('a second call also overtakes a request that only a fault reveals', () => {
  // The second call of the sample needs a rival too.
  const sample = [...SAMPLE, { ...SAMPLE[0]!, thread: 2, at: 1.3 }]
  const see = (run: RunRecord) => record({ ...run, schedule: { calls: sample, ...run.schedule } })
  const races = search(['request:lose-answer', 'request:delay'], undefined, see).runs.filter(
    ({ schedule: { calls, episodes } }) => episodes.length === 2 && calls!.at(-1)!.at > episodes[1]!.at!,
  )
  expect(new Set(races.map(describeFaults))).toEqual(new Set(['request:lose-answer WRITE + request:delay RETRY']))
})

test('a second call runs while the database holds the sync of the first', () => {
  const see = (run: RunRecord): Recording => {
    const { calls, events } = record(run)
    const sync = { type: 'sync', node: 'p1', call: 'fdatasync', file: 'log', changes: [] } as const
    const syncs = calls.map(({ at }) => ({ ...sync, at: at + 0.0022 }))
    return { calls, events: [...events, ...syncs].toSorted((a, b) => a.at - b.at) }
  }
  const { runs, lines } = search(['syscall:hold'], undefined, see)
  expect(runs[0]!.schedule).toMatchObject({
    calls: { length: 2 },
    episodes: [{ plan: { targets: ['p1'], call: 'fsync', nth: 1 } }],
  })
  expect(lines.join()).toMatch(/1 kind of syncs: 1 held.*start and start/)
})

test('a run whose fault had no effect covers nothing', () => {
  const { lines } = search(['request:lose'], (run) => !describeFaults(run).includes('READ'))
  expect(lines).toEqual(['  3 kinds of requests: 2 lost, 2 lost many times; 2 cases left'])
})

test('an order whose second call the workload refuses does not count as tried', () => {
  const refuseRival = (run: RunRecord): Recording => {
    const { calls, events } = record(run)
    if (run.schedule.episodes.length === 0 || calls.length !== 2) return { calls, events }
    return { events, calls: [calls[0]!, { ...calls[1]!, outcome: 'fail', endS: calls[1]!.at }] }
  }
  expect(search(['request:delay-answer']).lines.join()).toContain('start and start')
  expect(search(['request:delay-answer'], undefined, refuseRival).lines.join()).not.toContain('start and start')
})

test('the basic faults at writes come first, then the other single faults, and then second faults', () => {
  const { runs, levels } = search(['request:lose-answer', 'request:hang-up'])
  const faults = runs.map(describeFaults)
  expect(faults.slice(0, 2)).toEqual(['request:lose-answer WRITE', 'request:lose-answer POLL'])
  expect(faults.slice(2, -1)).toEqual(
    expect.arrayContaining(['request:hang-up READ', 'request:hang-up WRITE', 'request:lose-answer READ']),
  )
  expect(faults.at(-1)).toContain('+')
  expect(describeLevelReached(levels)).toBe('the search is complete up to level 3 (second faults)')
})

test.each([
  ['WRITE', /^level 1 .* is incomplete: .*; 1 missed/],
  ['READ', /complete up to level 1 /],
])('a fault that misses %s leaves its level incomplete, and the later ones', (words, headline) => {
  const { levels } = search(['request:lose-answer'], (run) => !describeFaults(run).includes(words))
  expect(describeLevelReached(levels)).toMatch(headline)
})

test.each([
  ['a fifth of the runs if they cost the same', 1, 8],
  ['fewer runs if they cost more', 4, 3],
])('while single faults are left, second faults get %s', (_, factor, expected) => {
  const sweep = new Sweep(new Knowledge(hunt, catalog))
  const taken: number[] = []
  for (const level of [2, 3] as const)
    for (let nth = 0; nth < 40; nth++) {
      const start = () => {
        taken.push(level)
        return { run: drawRun(hunt, 1, catalog) }
      }
      sweep.agenda.add(`${level} ${nth}`, { ...TASK, level, start })
    }
  for (let nth = 0; nth < 40; nth++) {
    const { learn } = Object(sweep.next())
    learn({ tookMs: 1, cost: { systemCalls: 1e6 * (taken.at(-1) === 3 ? factor : 1) } })
  }
  expect(taken.filter((level) => level === 3)).toHaveLength(expected)
})

test('the time left counts the cases that share a run at their pace, and the others at theirs', () => {
  const sweep = new Sweep(new Knowledge(hunt, catalog))
  sweep.calls.push('start')
  const start = () => ({ run: drawRun(hunt, 1, catalog) })
  const tasks = [true, false, true, false, false].map((isPacked, rank) => ({ ...TASK, rank, isPacked, start }))
  for (const task of tasks) sweep.agenda.add(`${task.rank}`, task)
  for (const [nth, tookMs] of [10, 1000].entries()) {
    Object(sweep.next()).learn({ tookMs })
    sweep.agenda.finish(tasks[nth]!)
  }
  expect(measureSweep(sweep)!.levels[1]!.leftMs).toBe(2010)
})

test('of two tasks with the same goal, the one that can share its run stays, whatever its rank', () => {
  const agenda = new SweepQueue()
  const packed = { ...TASK, rank: 5, isPacked: true }
  for (const task of [TASK, packed, { ...TASK, rank: -1 }]) agenda.add('goal', task)
  expect([agenda.takeNext(), agenda.takeNext()]).toEqual([packed, undefined])
})

test('each of two runners gets the branches of the configuration that it has started', () => {
  const sweep = new Sweep(new Knowledge({ ...hunt, withoutFaults: ['partition', 'kill'] }, catalog))
  const samples = ['2', '3'].map((stages) => drawRun({ ...hunt, options: { stages } }, 1, catalog))
  for (const sample of samples) sweep.explore(sample, record(sample), true)
  const chosen = [0, 1, 1, 0, 1].map((runner) => {
    sweep.noteRunner(samples[runner]!, { runner: `${runner}` } as RunResult)
    return Object(sweep.next()).run.options.stages
  })
  expect(chosen.join('')).toBe('23323')
})
