import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../core/checker.ts'
import { type EventInput, History, type Operation } from '../../core/history/history.ts'
import { parseHistoryLines, restrictToOperations } from '../../testing/histories.ts'
import { interleavings } from '../../testing/interleavings.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { listAnomalies } from '../../testing/verdicts.ts'
import { createSetChecker } from './index.ts'

const numRuns = propertyRuns(500)
const set = createSetChecker({})

/** Parses a history and spaces its events one millisecond apart, as Jepsen's `checker_test.clj` does. */
const at = (...text: readonly string[]): History =>
  History.from(
    [...parseHistoryLines(...text)].map(({ index: _, ...event }, ms) => ({
      ...event,
      time: ms * 1e6,
    })),
  )
const judge = (...text: readonly string[]): Verdict => set(at(...text), unlimited)

// jepsen/test/jepsen/checker_test.clj, set-full-test.
describe("Jepsen's set-full-test", () => {
  const [a, acked] = ['0 invoke add 0', '0 ok add 0']
  const [r, present, lacking] = ['1 invoke read', '1 ok read [0]', '1 ok read []']

  test('an acknowledged element that is never read makes the verdict unknown', () => {
    expect(judge(a, acked)).toMatchObject({
      valid: 'unknown',
      stats: { attempted: 1, neverRead: 1, stable: 0, lost: 0, stale: 0, duplicated: 0 },
    })
  })

  test('an element that is neither acknowledged nor read makes the verdict unknown', () => {
    expect(judge(a, r, lacking)).toMatchObject({
      valid: 'unknown',
      reason: 'no element was acknowledged or seen',
      stats: { stable: 0, lost: 0, stale: 0 },
    })
  })

  test.each([
    ['overlaps the start of the add', [r, a, present, acked]],
    ['spans the whole add', [r, a, acked, present]],
    ['lies within the add', [a, r, present, acked]],
    ['overlaps the end of the add', [a, r, acked, present]],
    ['follows the add', [a, acked, r, present]],
  ])('an element is stable if it is returned by a read that %s', (_, text) => {
    expect(judge(...text)).toMatchObject({
      valid: true,
      stats: { attempted: 1, stable: 1, lost: 0, stale: 0, neverRead: 0, 'stableMs.max': 0 },
    })
  })

  test('an element is lost if a read after its acknowledgement lacks it', () => {
    expect(judge(a, acked, r, lacking)).toMatchObject({
      valid: false,
      stats: { attempted: 1, stable: 0, lost: 1, stale: 0, neverRead: 0, 'lostMs.max': 0 },
    })
  })

  test.each([
    ['overlaps the start of the add', [r, a, lacking, acked]],
    ['spans the whole add', [r, a, acked, lacking]],
    ['lies within the add', [a, r, lacking, acked]],
    ['overlaps the end of the add', [a, r, acked, lacking]],
  ])('the verdict is unknown if the only read lacks the element and %s', (_, text) => {
    expect(judge(...text)).toMatchObject({
      valid: 'unknown',
      stats: { attempted: 1, stable: 0, lost: 0, stale: 0, neverRead: 1 },
    })
  })

  test('elements that are read and then disappear are lost', () => {
    const read = (elements: string) => ['2 invoke read', `2 ok read ${elements}`]
    const text = ['0 invoke add 0', '1 invoke add 1', ...read('[1]'), '0 ok add 0', '1 ok add 1']
    expect(judge(...text, ...read('[0,1]'), ...read('[0]'), ...read('[]'))).toMatchObject({
      valid: false,
      stats: { attempted: 2, stable: 0, lost: 2, stale: 0, 'lostMs.p50': 3, 'lostMs.max': 4 },
      anomalies: [{ type: 'lost', elements: [0, 1] }],
    })
  })

  /**
   * Jepsen reports element 0 as lost here, because the read that was invoked last (process 3) lacks it. But the read of
   * process 2 contains element 0 and ended later. schism therefore concludes that the replicas differ.
   */
  test('two concurrent final reads that each lack an element of the other are a divergence', () => {
    const text = [
      '0 invoke add 0',
      '0 ok add 0',
      '1 invoke add 1',
      '2 invoke read',
      '2 ok read [1]',
      '1 ok add 1',
      '2 invoke read',
      '3 invoke read',
      '3 ok read [1]',
      '2 ok read [0]',
    ]
    expect(judge(...text)).toMatchObject({
      valid: false,
      stats: {
        attempted: 2,
        stable: 2,
        lost: 0,
        divergent: 2,
        'stableMs.p50': 2,
        'stableMs.max': 6,
      },
      anomalies: [{ type: 'divergence', elements: [0, 1] }],
    })
  })
})

type Fate = 'lost' | 'divergence' | 'stale-read' | undefined

/** The oracle: classifies one element directly from the definition. */
const classifyElement = (history: History, element: number, linearizable: boolean): Fate => {
  const all = [...history.operations()]
  const reads = all.filter(({ invoke, outcome }) => invoke.f === 'read' && outcome === 'ok')
  const holds = ({ completion }: Operation): boolean => (completion!.value as number[]).includes(element)
  const before = (one: Operation, other: Operation): boolean => one.completion!.index < other.invoke.index
  const acked = (read: Operation): boolean =>
    all.some(
      (one) => one.invoke.f === 'add' && one.invoke.value === element && one.outcome === 'ok' && before(one, read),
    )
  const known = (read: Operation): boolean =>
    acked(read) || (linearizable && reads.some((one) => holds(one) && before(one, read)))
  const lacking = reads.filter((read) => known(read) && !holds(read))
  const lost = lacking.some((read) => !reads.some((one) => holds(one) && !before(one, read)))
  const lastAddEvent = [...history].findLast(({ f, type }) => f === 'add' && (type === 'invoke' || type === 'ok'))
  const rest = lastAddEvent?.index ?? -1
  const nodes = [...new Set(reads.map(({ invoke }) => invoke.node))]
  if (nodes.some((node) => node !== undefined)) {
    /** The final reads of each node. A read is final if no other read of the same node begins after it ends. */
    const last = nodes
      .map((node) => reads.filter(({ invoke }) => invoke.node === node))
      .map((own) => own.filter((read) => !own.some((later) => before(read, later))))
      .filter((own) => own.some(({ invoke }) => invoke.index > rest))
    const lacks = last.filter((own) => own.some(acked) && !own.some(holds))
    if (lacks.length > 0 && (!lost || lacks.length < last.length)) return 'divergence'
  } else if (
    !lost &&
    reads.some(
      (read) =>
        read.invoke.index > rest &&
        acked(read) &&
        !holds(read) &&
        !reads.some((one) => holds(one) && before(read, one)),
    )
  )
    return 'divergence'
  return lost ? 'lost' : lacking.length > 0 ? 'stale-read' : undefined
}

const interleaved = interleavings({
  call: fc.oneof(fc.record({ f: fc.constant('add'), value: fc.nat(2) }), fc.constant({ f: 'read', value: null })),
  answer: ({ f, value }, pick) => (f === 'add' ? value : [0, 1, 2].filter((element) => ((pick % 8) >> element) & 1)),
  maxEvents: 20,
})

const finals = fc.array(
  fc.record({
    process: fc.integer({ min: 20, max: 25 }),
    held: fc.nat(7),
    start: fc.nat(9),
    lasts: fc.nat(3),
  }),
  { maxLength: 6 },
)

/**
 * Adds and reads, followed by final reads that may overlap. Some histories assign each process to one of three nodes.
 */
const histories = fc.tuple(interleaved, finals, fc.boolean()).map(([history, reads, isReplicated]) => {
  const last = reads.flatMap(({ process, held, start, lasts }, at) => {
    const read = { process: process + 6 * at, f: 'read' }
    const value = [0, 1, 2].filter((element) => (held >> element) & 1)
    return [
      { time: start, event: { ...read, type: 'invoke', value: null } as const },
      { time: start + lasts + 0.5, event: { ...read, type: 'ok', value } as const },
    ]
  })
  const events: readonly EventInput[] = [
    ...[...history].map(({ index: _, time: __, ...event }) => event),
    ...last.toSorted((a, b) => a.time - b.time).map(({ event }) => event),
  ]
  const assignNode = ({ process }: EventInput) => (isReplicated ? { node: `n${Number(process) % 3}` } : {})
  return History.from(events.map((event) => ({ ...event, ...assignNode(event) })))
})

describe.each([false, true])('on random histories, linearizable: %s', (linearizable) => {
  test('the checker classifies every element as the oracle does, and proofs of loss and divergence hold on their own', async () => {
    await fc.assert(
      fc.property(histories, (history) => {
        const verdict = createSetChecker({ linearizable })(history, unlimited)
        const anomalies = listAnomalies(verdict)
        const elements = (type: string) => (anomalies.find((one) => one.type === type)?.elements ?? []).toSorted()
        const expected = (fate: Fate) =>
          [0, 1, 2].filter((element) => classifyElement(history, element, linearizable) === fate)
        expect(elements('lost')).toEqual(expected('lost'))
        expect(elements('divergence')).toEqual(expected('divergence'))
        expect(elements('stale-read')).toEqual(linearizable ? expected('stale-read') : [])
        expect(verdict.stats).toMatchObject({ stale: expected('stale-read').length })
        for (const { type, ops } of anomalies) {
          if (type !== 'lost' && type !== 'divergence') continue
          const showsLoss = (some: readonly number[]): boolean =>
            [0, 1, 2].some(
              (element) => classifyElement(restrictToOperations(history, some), element, linearizable) === 'lost',
            )
          expect(showsLoss(ops)).toBe(true)
        }
      }),
      { numRuns },
    )
  })
})

test('20,000 empty reads after 20,000 adds are checked within two seconds of CPU time', () => {
  const events: EventInput[] = []
  const count = 20_000
  for (let i = 0; i < count; i++) {
    events.push({ process: 0, type: 'invoke', f: 'add', value: i })
    events.push({ process: 0, type: 'ok', f: 'add', value: i })
  }
  for (let i = 0; i < count; i++) {
    events.push({ process: 1, type: 'invoke', f: 'read', value: null })
    events.push({ process: 1, type: 'ok', f: 'read', value: [] })
  }
  const history = History.from(events)
  const before = process.cpuUsage()
  expect(set(history, unlimited).stats).toMatchObject({ lost: count })
  expect(process.cpuUsage(before).user / 1000).toBeLessThan(2000)
})
