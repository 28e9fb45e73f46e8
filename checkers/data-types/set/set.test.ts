import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { parseHistoryLines } from '../../testing/histories.ts'
import { interleavings } from '../../testing/interleavings.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { listAnomalies } from '../../testing/verdicts.ts'
import { createSetChecker, setChecker } from './index.ts'

const strict = createSetChecker({ linearizable: true })
const add = (process: number, value: number): string[] => [
  `${process} invoke add ${value}`,
  `${process} ok add ${value}`,
]
const read = (process: number, elements: readonly number[]): string[] => [
  `${process} invoke read`,
  `${process} ok read ${JSON.stringify(elements)}`,
]
const judge = (...text: readonly string[]): Verdict => setChecker(parseHistoryLines(...text), unlimited)
/** Puts each process on its own node: process 1 on n1. */
const replicated = (...text: readonly string[]): History =>
  History.from([...parseHistoryLines(...text)].map((event) => ({ ...event, node: `n${event.process}` })))
const withoutIndexAndTime = ({ index: _, time: __, ...event }: EventInput): EventInput => event

describe('a set is valid when', () => {
  test('the final read contains every acknowledged element', () => {
    const verdict = judge(...add(0, 1), ...add(1, 2), ...read(0, [1, 2]))
    expect(verdict).toMatchObject({ valid: true, stats: { acknowledged: 2, lost: 0, reads: 1 } })
  })

  test('a read that began before an acknowledgement lacks the element', () => {
    const text = ['0 invoke add 1', '1 invoke read', '0 ok add 1', '1 ok read []', ...read(1, [1])]
    expect(judge(...text).valid).toBe(true)
    expect(strict(parseHistoryLines(...text), unlimited).valid).toBe(true)
  })

  test('an indeterminate add appears, and counts as recovered', () => {
    const text = ['0 invoke add 1', '0 info add 1 !timeout', ...add(1, 2), ...read(1, [2, 1])]
    expect(judge(...text)).toMatchObject({ valid: true, stats: { recovered: 1, lost: 0 } })
  })

  test('an indeterminate add never appears', () => {
    const text = ['0 invoke add 1', '0 info add 1 !timeout', ...add(1, 2), ...read(1, [2])]
    expect(judge(...text).valid).toBe(true)
  })

  test('a node lacks an element only until it catches up, which counts as stale', () => {
    const history = replicated(...add(1, 5), ...read(2, []), ...read(1, [5]), ...read(2, [5]))
    expect(setChecker(history, unlimited)).toMatchObject({
      valid: true,
      stats: { stale: 1, lost: 0 },
    })
    expect(listAnomalies(strict(history, unlimited))[0]?.type).toBe('stale-read')
  })
})

describe('a set is invalid when', () => {
  test('the final read lacks an acknowledged element, which is reported as lost', () => {
    const [anomaly] = listAnomalies(judge(...add(0, 1), ...add(0, 2), ...add(1, 3), ...read(2, [1])))
    expect(anomaly).toMatchObject({ type: 'lost', ops: [2, 6], elements: [2, 3] })
    expect(anomaly?.summary).toMatch(
      /^2 of 3 acknowledged adds are lost: 2, 3, acknowledged from .*; 2 is missing from the read that process 2/,
    )
  })

  test('a node never gets an acknowledged element that other nodes have', () => {
    const adds = [...add(1, 5), ...add(2, 6), ...add(3, 7)]
    const history = replicated(...adds, ...read(3, [5]), ...read(1, [5, 6, 7]), ...read(2, [5, 6]))
    const [anomaly] = listAnomalies(setChecker(history, unlimited))
    expect(anomaly).toMatchObject({ type: 'divergence', ops: [4, 10], elements: [6, 7] })
    expect(anomaly?.summary).toBe(
      '2 of 3 acknowledged adds are missing from some replicas in the end: n2 lacks 1 (7), ' +
        'n3 lacks 2 (6, 7); 7, acknowledged at event 5, is missing from the last read of n2, begun at event 10',
    )
  })

  test('concurrent final reads differ in a history without node names', () => {
    const reads = ['0 invoke read', '1 invoke read', '0 ok read [1]', '1 ok read []']
    const [anomaly] = listAnomalies(judge(...add(0, 1), ...reads))
    expect(anomaly).toMatchObject({ type: 'divergence', ops: [0, 3], elements: [1] })
    expect(anomaly?.summary).toContain('process 1 lacks 1 (1)')
    expect(judge(...add(0, 1), ...read(1, []), ...read(0, [1])).valid).toBe(true)
  })

  test('an acknowledged element is read once and then disappears', () => {
    const verdict = judge(...add(0, 1), ...read(1, [1]), ...read(1, []))
    expect(listAnomalies(verdict)).toMatchObject([{ type: 'lost', ops: [0, 4] }])
  })

  test('a read returns an element that was never added', () => {
    const [anomaly] = listAnomalies(judge(...add(0, 1), ...read(1, [1, 9])))
    expect(anomaly).toMatchObject({ type: 'unexpected', ops: [2], elements: [9] })
    expect(anomaly?.summary).toContain('but nobody ever added it')
  })

  test('a read returns an element whose add failed', () => {
    const text = ['0 invoke add 1', '0 fail add 1 !refused', ...add(1, 2), ...read(1, [1, 2])]
    const [anomaly] = listAnomalies(judge(...text))
    expect(anomaly).toMatchObject({ type: 'unexpected', ops: [0, 4] })
    expect(anomaly?.summary).toContain('but every add of it failed')
  })

  test('an element is read before its add began', () => {
    const [anomaly] = listAnomalies(judge(...read(1, [5]), ...add(0, 5), ...read(1, [5])))
    expect(anomaly).toMatchObject({ type: 'unexpected', ops: [0, 2] })
  })

  test('a read contains an element twice', () => {
    expect(listAnomalies(judge(...add(0, 1), ...read(1, [1, 1])))).toMatchObject([
      { type: 'duplicated', ops: [0, 2], elements: [1] },
    ])
  })

  test('linearizability is required, and a read lacks an element that an earlier read returned', () => {
    const text = ['0 invoke add 1', ...read(1, [1]), ...read(2, []), '0 ok add 1', ...read(1, [1])]
    const [anomaly] = listAnomalies(strict(parseHistoryLines(...text), unlimited))
    expect(anomaly).toMatchObject({ type: 'stale-read', ops: [0, 1, 3] })
    expect(setChecker(parseHistoryLines(...text), unlimited).valid).toBe(true)
  })

  test('linearizability is required, and an indeterminate add appears and then disappears', () => {
    const text = ['0 invoke add 1', '0 info add 1 !timeout', ...read(1, [1]), ...read(2, [])]
    const verdict = strict(parseHistoryLines(...text), unlimited)
    expect(listAnomalies(verdict)).toMatchObject([{ type: 'lost', ops: [0, 2, 4] }])
    expect(listAnomalies(verdict)[0]?.summary).toMatch(/^1 element that had been there is lost: 1, there at/)
    expect(verdict.stats).not.toHaveProperty('lost.firstAckS')
    expect(setChecker(parseHistoryLines(...text), unlimited).valid).toBe(true)
  })
})

describe('a set is unknown when', () => {
  test('it was never read', () => {
    expect(judge(...add(0, 1))).toMatchObject({
      valid: 'unknown',
      reason: 'the set was never read',
    })
  })

  test('the last adds were never followed by a read', () => {
    expect(judge(...add(0, 1), ...read(0, [1]), ...add(0, 2))).toMatchObject({
      valid: 'unknown',
      reason: 'no read began after 1 of 2 acknowledged adds (2)',
    })
  })

  test('the system did not recover, so the last read may just be stale', () => {
    const operations = [...add(0, 1), ...read(0, []), ...add(0, 2)]
    const unrecovered = { kind: 'unrecovered', afterMs: 60_000, reason: 'n1 is not ready' }
    const observed = { process: 'nemesis', type: 'info', f: 'observe', value: unrecovered } as const
    const history = History.from([...parseHistoryLines(...operations), observed])
    expect(judge(...operations)).toMatchObject({ valid: false })
    expect(setChecker(history, unlimited)).toMatchObject({
      valid: 'unknown',
      reason: 'no read that could be final began after 2 of 2 acknowledged adds (1, 2)',
    })
    expect(strict(history, unlimited)).toMatchObject({ valid: false })
  })

  test('a run has no final read of one of its nodes', () => {
    const phase = { kind: 'phase', phase: 'final' } as const
    const final = { process: 'nemesis', type: 'info', f: 'observe', value: phase } as const
    const withFinalReads = (...reads: readonly string[]): History =>
      History.from([...replicated(...add(1, 5), ...add(2, 6)), final, ...replicated(...reads)].map(withoutIndexAndTime))
    expect(setChecker(withFinalReads(...read(1, [5, 6]), ...read(2, [5, 6])), unlimited).valid).toBe(true)
    expect(setChecker(withFinalReads(...read(1, [5, 6]), '2 invoke read', '2 fail read'), unlimited)).toMatchObject({
      valid: 'unknown',
      reason: 'not read in the end: n2',
    })
  })

  test('the history has operations other than add and read', () => {
    expect(judge('0 invoke write 1')).toMatchObject({
      valid: 'unknown',
      reason: 'set cannot read this history: operation 0: f "write": expected add or read',
    })
  })
})

test('visibility is the time from the acknowledgement to the first read that shows it', () => {
  const events = [
    { process: 0, type: 'invoke', f: 'add', value: 1, time: 0 },
    { process: 0, type: 'ok', f: 'add', value: 1, time: 5e6 },
    { process: 0, type: 'invoke', f: 'read', value: null, time: 6e6 },
    { process: 0, type: 'ok', f: 'read', value: [1], time: 9.5e6 },
  ] as const
  expect(setChecker(History.from(events), unlimited).stats).toMatchObject({ 'visibleMs.p50': 4.5 })
})

/** Simulates a correct set under an interleaving of threads, and ends with a final read. */
const simulateSet = (steps: readonly (readonly [thread: number, late: boolean])[]): EventInput[] => {
  const events: EventInput[] = []
  const elements = new Set<number>()
  const open = new Map<number, { f: string; value: number | null; done: boolean }>()
  steps.forEach(([thread, late], at) => {
    const pending = open.get(thread)
    if (pending === undefined) {
      const call = at % 5 === 4 ? { f: 'read', value: null } : { f: 'add', value: at }
      events.push({ process: thread, type: 'invoke', ...call })
      if (!late && call.value !== null) elements.add(call.value)
      open.set(thread, { ...call, done: !late })
      return
    }
    open.delete(thread)
    if (pending.value !== null) elements.add(pending.value)
    const value = pending.value ?? [...elements]
    events.push({ process: thread, type: 'ok', f: pending.f, value })
  })
  const all = [...elements, ...[...open.values()].flatMap(({ value }) => value ?? [])]
  events.push({ process: 99, type: 'invoke', f: 'read', value: null })
  events.push({ process: 99, type: 'ok', f: 'read', value: [...new Set(all)] })
  return events
}
const steps = fc.array(fc.tuple(fc.nat(3), fc.boolean()), { minLength: 1, maxLength: 40 })

describe('on random histories', () => {
  test('a correct set passes both the eventual and the linearizable check', async () => {
    await fc.assert(
      fc.property(steps, (some) => {
        const history = History.from(simulateSet(some))
        expect(setChecker(history, unlimited).valid).toBe(true)
        expect(strict(history, unlimited).valid).toBe(true)
      }),
      { numRuns: propertyRuns(5000) },
    )
  })

  test('an element removed from the final read is lost exactly when it was acknowledged', async () => {
    await fc.assert(
      fc.property(steps, fc.nat(), (some, pick) => {
        const events = simulateSet(some)
        const final = events.at(-1)!
        const elements = final.value as number[]
        if (elements.length === 0) return
        const gone = elements[pick % elements.length]!
        const broken = [...events.slice(0, -1), { ...final, value: elements.filter((e) => e !== gone) }]
        const acked = events.some(({ type, f, value }) => type === 'ok' && f === 'add' && value === gone)
        const verdict = setChecker(History.from(broken), unlimited)
        expect(listAnomalies(verdict).map(({ type, elements: lost }) => [type, lost])).toEqual(
          acked ? [['lost', [gone]]] : [],
        )
      }),
      { numRuns: propertyRuns(5000) },
    )
  })
})

test('finds the 200 lost elements among 200,000', () => {
  const n = 200_000
  const events: EventInput[] = []
  for (let i = 0; i < n; i++) {
    events.push({ process: i % 8, type: 'invoke', f: 'add', value: i })
    events.push({ process: i % 8, type: 'ok', f: 'add', value: i })
  }
  const kept = Array.from({ length: n }, (_, i) => i).filter((i) => i % 1000 !== 0)
  for (const process of [8, 9, 10]) {
    events.push({ process, type: 'invoke', f: 'read', value: null })
    events.push({ process, type: 'ok', f: 'read', value: kept })
  }
  const history = History.from(events)
  const [anomaly] = listAnomalies(setChecker(history, unlimited))
  expect(anomaly?.summary).toMatch(/^200 of 200000 acknowledged adds are lost: 0, 1000, 2000/)
  expect(anomaly?.elements?.length).toBe(200)
})

describe('initial elements', () => {
  const text = [...read(0, [1]), ...add(0, 2), ...read(0, [1, 2])]

  test('are in the set from the start, and can be given for all keys or per key', () => {
    const checkWithInitial = createSetChecker({ beginning: { initial: [1] } })
    expect(judge(...text).valid).toBe(false)
    expect(checkWithInitial(parseHistoryLines(...text), unlimited)).toMatchObject({
      valid: true,
      stats: { stable: 2 },
    })
    expect(listAnomalies(checkWithInitial(parseHistoryLines(...text, ...read(0, [2])), unlimited))).toMatchObject([
      {
        type: 'lost',
        ops: [6],
        summary: expect.stringMatching(/^1 element that had been there is lost: 1, there at the b/),
      },
    ])
    const keyed = parseHistoryLines(...text.map((line) => line.replace(/add|read/, '$&@x')))
    expect(createSetChecker({ beginning: { initials: { x: [1] } } })(keyed, unlimited).valid).toBe(true)
    expect(createSetChecker({ beginning: { initials: { y: [1] } } })(keyed, unlimited).valid).toBe(false)
  })

  test('are checked as if they had been added before the history began', async () => {
    const histories = interleavings({
      call: fc.oneof(fc.constant({ f: 'read', value: null }), fc.record({ f: fc.constant('add'), value: fc.nat(3) })),
      answer: ({ f, value }, pick) => (f === 'add' ? value : [0, 1, 2, 3].filter((bit) => ((pick % 16) >> bit) & 1)),
      maxEvents: 16,
    })
    const initial = fc.uniqueArray(fc.nat(3), { minLength: 1 })
    await fc.assert(
      fc.property(histories, initial, fc.boolean(), (history, elements, linearizable) => {
        const before = parseHistoryLines(...elements.flatMap((element) => add(99, element)))
        const withAdds = History.from([...before, ...history].map(withoutIndexAndTime))
        const asAdded = createSetChecker({ linearizable })(withAdds, unlimited)
        const checkWithInitial = createSetChecker({
          linearizable,
          beginning: { initial: elements },
        })
        const verdict = checkWithInitial(history, unlimited)
        expect(verdict.valid).toBe(asAdded.valid)
        expect(listAnomalies(verdict).map(({ type, elements }) => [type, elements?.toSorted()])).toEqual(
          listAnomalies(asAdded).map(({ type, elements }) => [type, elements?.toSorted()]),
        )
      }),
      { numRuns: propertyRuns(400) },
    )
  })
})
