import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Anomaly, type Checker, combineValidity, unlimited, type Verdict } from '../core/checker.ts'
import { type EventInput, History, type Key } from '../core/history/history.ts'
import { counterChecker } from '../data-types/counter/index.ts'
import { createSetChecker, setChecker } from '../data-types/set/index.ts'
import { totalQueueChecker } from '../data-types/total-queue/index.ts'
import { uniqueIdsChecker } from '../data-types/unique-ids.ts'
import { parseHistoryLines } from '../testing/histories.ts'
import { type InterleavingOptions, interleavings } from '../testing/interleavings.ts'
import { propertyRuns } from '../testing/runs.ts'
import { listAnomalies } from '../testing/verdicts.ts'
import { strongEventualChecker } from '../weak-consistency/strong-eventual/index.ts'
import { splitByKey } from './split-by-key.ts'

const numRuns = propertyRuns(200)
const keys: readonly Key[] = ['x', 'y', 7]
const elements = fc.constantFrom<unknown>(0, 1, { a: 1, b: [2] }, [1, 'a'])
const pickElement = (pick: number): unknown => [0, 1, { a: 1, b: [2] }, [1, 'a']][pick % 4]

const subjects: Readonly<Record<string, readonly [Checker, Omit<InterleavingOptions, 'maxEvents'>]>> = {
  'strong-eventual': [
    strongEventualChecker,
    {
      call: fc.oneof(fc.record({ f: fc.constant('add'), value: fc.nat(9) }), fc.constant({ f: 'read', value: null })),
      answer: ({ f, value }, pick) => (f === 'add' ? value : { updates: [pick % 10], state: pickElement(pick) }),
    },
  ],
  'unique-ids': [
    uniqueIdsChecker,
    { call: fc.constant({ f: 'generate', value: null }), answer: (_, pick) => pickElement(pick) },
  ],
  counter: [
    counterChecker,
    {
      call: fc.oneof(
        fc.constant({ f: 'read', value: null }),
        fc.record({ f: fc.constant('add'), value: fc.integer({ min: -2, max: 3 }) }),
      ),
      answer: ({ f, value }, pick) => (f === 'read' ? (pick % 7) - 2 : value),
    },
  ],
  'total-queue': [
    totalQueueChecker,
    {
      call: fc.oneof(
        fc.record({ f: fc.constant('enqueue'), value: elements }),
        fc.constant({ f: 'dequeue', value: null }),
        fc.constant({ f: 'drain', value: null }),
      ),
      answer: ({ f, value }, pick) =>
        f === 'enqueue' ? value : f === 'drain' ? [pickElement(pick)] : pick < 30 ? null : pickElement(pick),
    },
  ],
  set: [
    createSetChecker({ linearizable: true }),
    {
      call: fc.oneof(fc.record({ f: fc.constant('add'), value: elements }), fc.constant({ f: 'read', value: null })),
      answer: ({ f, value }, pick) =>
        f === 'add' ? value : [0, 1, 2, 3].filter((bit) => (pick >> bit) & 1).map(pickElement),
    },
  ],
}

/** Extracts the events of one key without using `splitByKey`. */
const extractKey = (history: History, key: Key): History =>
  History.from([...history].filter((event) => event.key === key).map(({ key: _, ...event }) => event))

describe.each(Object.entries(subjects))('the %s checker on a history with keys', (_, [check, { call, answer }]) => {
  const keyed = fc.tuple(call, fc.constantFrom(...keys)).map(([generated, key]) => ({ ...generated, key }))

  test('gives the same results as checking each key separately', async () => {
    await fc.assert(
      fc.property(interleavings({ call: keyed, answer, maxEvents: 40 }), (history) => {
        const verdict = check(history, unlimited)
        const each = keys
          .filter((key) => history.keys.includes(key))
          .map((key) => [key, check(extractKey(history, key), unlimited)] as const)
        const judged = each.filter(([, one]) => one.valid !== 'unknown' || !(one.code === 'vacuous'))
        expect(verdict.valid).toBe(
          judged.length === 0 ? 'unknown' : combineValidity(judged.map(([, { valid }]) => valid)),
        )
        const expected = each.flatMap(([key, one]) =>
          listAnomalies(one).map(({ summary, ...rest }) => ({
            ...rest,
            summary: `key ${key}: ${summary}`,
          })),
        )
        const order = (a: Anomaly, b: Anomaly) => (a.summary < b.summary ? -1 : 1)
        expect(listAnomalies(verdict).toSorted(order)).toEqual(expected.toSorted(order))
        for (const [name, value] of Object.entries(verdict.stats!))
          if (name !== 'keys' && name !== 'unjudgedKeys')
            expect(value).toBe(each.reduce((sum, [, { stats }]) => sum + Number(stats?.[name] ?? 0), 0))
      }),
      { numRuns },
    )
  })
})

describe('a history with keys', () => {
  const add = (key: string, value: number) => [`0 invoke add@${key} ${value}`, `0 ok add@${key} ${value}`]
  const read = (key: string, value: string) => [`1 invoke read@${key}`, `1 ok read@${key} ${value}`]

  test('treats operations without a key as one more object if they use the same functions as the keyed operations', () => {
    const without = (text: readonly string[]) => text.map((line) => line.replace('@x', ''))
    const both = [...add('x', 1), ...without(add('x', 2)), ...read('x', '[1]')]
    expect(setChecker(parseHistoryLines(...both, ...without(read('x', '[2]'))), unlimited).valid).toBe(true)
    expect(setChecker(parseHistoryLines(...both, ...without(read('x', '[]'))), unlimited)).toMatchObject({
      anomalies: [{ type: 'lost', summary: expect.stringMatching(/^without a key: /), ops: [2, 6] }],
    })
  })

  test('is rejected if only some kinds of operations have a key', () => {
    const text = [...add('x', 1), ...add('y', 2), '1 invoke read', '1 ok read [1,2]']
    expect(setChecker(parseHistoryLines(...text), unlimited)).toEqual({
      valid: 'unknown',
      reason:
        'set cannot read this history: operation 4: read without a key, and other operations have one: expected a key ' +
        'with all of them, or the same kinds of operations with and without one',
    })
  })

  test('is valid if one key is never read, and unknown if no key is read', () => {
    const text = [...add('x', 1), ...add('y', 2)]
    expect(setChecker(parseHistoryLines(...text, ...read('x', '[1]')), unlimited)).toMatchObject({
      valid: true,
      stats: { keys: 2, unjudgedKeys: 1 },
    })
    expect(setChecker(parseHistoryLines(...text), unlimited)).toMatchObject({
      valid: 'unknown',
      reason: 'key x: the set was never read; key y: the set was never read',
    })
  })

  test('reports no quantiles, because they cannot be summed over keys', () => {
    const events = [...add('x', 1), ...read('x', '[1]'), ...add('y', 1), ...read('y', '[1]')]
    const timed = [...parseHistoryLines(...events)].map((event, at) => ({
      ...event,
      time: at * 1e6,
    }))
    const { stats } = setChecker(History.from(timed), unlimited)
    expect(stats).toMatchObject({ keys: 2, stable: 2 })
    expect(Object.keys(stats!).filter((name) => name.includes('.'))).toEqual([])
  })

  test('keeps the violations found before a limit was exceeded', () => {
    const history = parseHistoryLines(...add('x', 1), ...read('x', '[]'), ...add('y', 1), ...read('y', '[1]'))
    const ended = (after: number): Verdict => {
      let polls = 0
      return setChecker(history, { exceeded: () => (polls++ < after ? undefined : 'out of time') })
    }
    const violation = { valid: false, anomalies: [{ type: 'lost', ops: [0, 2] }] }
    const all = Array.from({ length: 30 }, (_, after) => ended(after))
    expect(all[0]).toMatchObject({ valid: 'unknown', reason: 'out of time, after 0 keys' })
    const first = all.findIndex(({ valid }) => valid === false)
    expect(first).toBeGreaterThan(0)
    for (const verdict of all.slice(first)) expect(verdict).toMatchObject(violation)
  })
})

test('a subhistory keeps the nemesis events in order, and all indexes, times, nodes and errors', () => {
  const nemesis: EventInput = { process: 'nemesis', type: 'info', f: 'observe', value: 'calm' }
  const events: readonly EventInput[] = [
    nemesis,
    { process: 0, type: 'invoke', f: 'add', key: 'x', value: 1, node: 'n1' },
    { process: 1, type: 'invoke', f: 'add', key: 'y', value: [1, 2] },
    nemesis,
    { process: 1, type: 'fail', f: 'add', value: null, error: 'refused' },
    { process: 0, type: 'info', f: 'add', key: 'x', value: 1, error: 'timeout' },
    nemesis,
  ]
  const history = History.from(events.map((event, at) => ({ ...event, index: at * 2, time: at * 7 })))
  const parts = [...splitByKey(history)]
  expect(parts.map(({ key }) => key)).toEqual(['x', 'y'])
  for (const { key, history: part, positions } of parts) {
    const own = [...history].filter(({ process }) => process === 'nemesis' || process === (key === 'x' ? 0 : 1))
    const expectedEvents = own.map((event) => (event.process === 'nemesis' ? event : { ...event, key }))
    expect([...part]).toEqual(expectedEvents)
    expect([...positions].map((position) => history.event(position).index)).toEqual(own.map(({ index }) => index))
    const [operation] = part.operations()
    expect(operation?.completion?.error).toBe(key === 'x' ? 'timeout' : 'refused')
  }
})

test('100,000 keys are checked without scanning the history once per key', () => {
  const events: EventInput[] = []
  for (let key = 0; key < 100_000; key++)
    for (const type of ['invoke', 'ok'] as const) events.push({ process: 0, type, f: 'generate', key, value: 1 })
  expect(uniqueIdsChecker(History.from(events), unlimited)).toMatchObject({
    valid: true,
    stats: { keys: 100_000, acknowledged: 100_000 },
  })
})
