import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import { createSetChecker, setChecker } from '../../checkers/data-types/set/index.ts'
import type { VerdictRecord } from '../contracts/run.ts'
import { buildFatePlot, FATES, type FatePlot } from './fates.ts'

const verdictOf = (checkers: VerdictRecord['checkers'], lost: readonly number[] = []): VerdictRecord => ({
  version: 3,
  input: 'x',
  valid: true,
  outcome: 'valid',
  reasons: [],
  notes: [],
  checkers,
  anomalies: lost.length === 0 ? [] : [{ checker: 'c', type: 'lost', summary: '', ops: [], elements: lost }],
})
const ofSet = verdictOf({ set: { valid: true } })
const ofReplicas = verdictOf({ eventual: { valid: true } })

const call = (
  process: number,
  f: string,
  value: unknown,
  end: 'ok' | 'fail' | 'info' = 'ok',
  seen = value,
  node?: string,
): EventInput[] => {
  const common = { process, f, ...(node === undefined ? {} : { node }) }
  return [
    { ...common, type: 'invoke', value },
    { ...common, type: end, value: seen },
  ]
}
const timed = (events: readonly EventInput[]): History =>
  History.from(events.map((event, at) => ({ ...event, time: at * 1e8 })))

const fateOf = ({ rows }: FatePlot, element: number): string | undefined =>
  rows.find((row) => row.element === String(element))?.fate

describe('in a set workload', () => {
  const history = timed([
    ...call(0, 'add', 1),
    ...call(0, 'add', 2),
    ...call(1, 'add', 3, 'info'),
    ...call(2, 'add', 4, 'info'),
    ...call(0, 'add', 5, 'fail'),
    ...call(3, 'read', null, 'ok', [1]),
    ...call(3, 'read', null, 'ok', [1, 3, 9]),
  ])

  test('equal elements under different keys are tracked separately', () => {
    const keyed = (key: string, events: readonly EventInput[]) => events.map((event) => ({ ...event, key }))
    const history = timed([
      ...keyed('x', call(0, 'add', 1)),
      ...keyed('y', call(0, 'add', 1)),
      ...keyed('x', call(3, 'read', null, 'ok', [1])),
      ...keyed('y', call(3, 'read', null, 'ok', [])),
    ])
    expect(buildFatePlot(history, ofSet)!.rows).toMatchObject([
      { element: 'y: 1', fate: 'lost', op: 2, addedS: 0.2 },
      { element: 'x: 1', fate: 'kept', op: 0, firstSeenS: 0.5 },
    ])
  })

  test('an element missing from the final read of one node is divergent if another node has it', () => {
    const history = timed([
      ...call(0, 'add', 1, 'ok', 1, 'n1'),
      ...call(1, 'read', null, 'ok', [], 'n2'),
      ...call(0, 'read', null, 'ok', [1], 'n1'),
    ])
    expect(fateOf(buildFatePlot(history, ofSet)!, 1)).toBe('divergent')
  })

  test('lost elements are listed before kept ones, and failed adds that were never read are omitted', () => {
    const plot = buildFatePlot(history, ofSet)!
    expect(plot.rows.map(({ element, fate }) => [element, fate])).toEqual([
      ['9', 'wrong'],
      ['2', 'lost'],
      ['4', 'unknown'],
      ['3', 'recovered'],
      ['1', 'kept'],
    ])
    expect(plot.rows[1]).toEqual({
      element: '2',
      fate: 'lost',
      op: 2,
      addedS: 0.2,
      acknowledgedS: 0.3,
    })
    expect(plot.rows[4]).toMatchObject({ firstSeenS: 1.1, lastSeenS: 1.3 })
  })

  test('the bins count each added element exactly once', () => {
    const { counts, totals, x } = buildFatePlot(history, ofSet)!
    for (const fate of FATES) {
      const sum = counts[fate].reduce((total, n) => total + n, 0)
      expect(sum).toBe(fate === 'wrong' ? 0 : totals[fate])
      expect(counts[fate]).toHaveLength(x.length)
    }
  })

  test('the totals match the statistics of the set checker', async () => {
    const add = fc.record({ acked: fc.boolean(), reads: fc.subarray([0, 1, 2]) })
    await fc.assert(
      fc.property(fc.array(add, { minLength: 1, maxLength: 12 }), (adds) => {
        const events = adds.flatMap(({ acked }, n) => call(n, 'add', n, acked ? 'ok' : 'info'))
        const reads = [0, 1, 2].flatMap((read) => {
          const seen = [...adds.keys()].filter((n) => adds[n]!.reads.includes(read))
          return call(100, 'read', null, 'ok', seen)
        })
        const whole = timed([...events, ...reads])
        const { stats } = setChecker(whole, unlimited)
        const { totals } = buildFatePlot(whole, ofSet)!
        expect([totals.lost, totals.recovered]).toEqual([stats!.lost, stats!.recovered])
        expect(totals.kept + totals.late).toBe(Number(stats!.acknowledged) - Number(stats!.lost))
      }),
    )
  })
})

describe('in other replicated workloads', () => {
  const final = (n1: readonly number[], n2: readonly number[]): EventInput[] => [
    ...call(8, 'read', null, 'ok', n1, 'n1'),
    ...call(9, 'read', null, 'ok', n2, 'n2'),
  ]

  test('an element is kept if the last read at every node has it, and unknown if one lacks it', () => {
    const plot = buildFatePlot(
      timed([
        ...call(0, 'add', 1),
        ...call(0, 'add', 2),
        ...call(1, 'add', 3, 'info'),
        ...call(0, 'add', 4),
        ...call(0, 'remove', 4),
        ...final([1, 2, 3, 4], [1]),
        ...final([1, 2, 3], [1, 3]),
      ]),
      ofReplicas,
    )!
    expect([1, 2, 3, 4].map((element) => fateOf(plot, element))).toEqual(['kept', 'unknown', 'recovered', 'removed'])
  })

  test('an element is lost only if a checker reports it', () => {
    const history = timed([...call(0, 'add', 1), ...call(0, 'add', 2), ...final([], [])])
    expect(fateOf(buildFatePlot(history, ofReplicas)!, 1)).toBe('unknown')
    const accused = buildFatePlot(history, verdictOf({ eventual: { valid: false } }, [1]))!
    expect([fateOf(accused, 1), fateOf(accused, 2)]).toEqual(['lost', 'unknown'])
  })
})

test('histories that are not about sets have no fate plot', () => {
  expect(buildFatePlot(timed(call(0, 'write', 1)), ofReplicas)).toBeUndefined()
  expect(buildFatePlot(timed([...call(0, 'add', 1), ...call(0, 'read', null, 'ok', 7)]), ofReplicas)).toBeUndefined()
  expect(buildFatePlot(History.from([]), ofSet)).toBeUndefined()
})

describe('the legend counts as many lost elements as the checker', () => {
  const read = (elements: readonly unknown[]) => call(9, 'read', null, 'ok', elements)
  const readKeys = (count: number) =>
    Array.from({ length: count }, (_, key) => read([1]).map((event) => ({ ...event, key }))).flat()

  test.each([
    ['unread initial strings and lists', { beginning: { initial: ['a', 'b', [1]] } }, read(['a']), 2],
    ['keys that lose an unread initial element', { beginning: { initial: [1, 2] } }, readKeys(2), 2],
    ['more such keys than the verdict lists', { beginning: { initial: [1, 2] } }, readKeys(30), 30],
    ['initial elements', { beginning: { initial: [1, 2, 3] } }, [...read([1, 2]), ...read([1])], 2],
    ['an unacknowledged add', { linearizable: true }, [...call(0, 'add', 1, 'info'), ...read([1]), ...read([])], 1],
    ['an element that was also duplicated', {}, [...call(0, 'add', 1), ...read([1, 1]), ...read([])], 1],
  ])('in a set with %s', async (_, options, events, lost) => {
    const history = timed(events)
    const checked = await createSetChecker(options)(history, unlimited)
    const anomalies = checked.valid === false ? checked.anomalies.map((one) => ({ ...one, checker: 'set' })) : []
    const verdict = { ...verdictOf({ set: { valid: false, stats: checked.stats! } }), anomalies }
    expect(checked.stats!.lost).toBe(lost)
    expect(buildFatePlot(history, verdict)!.totals).toMatchObject({ lost, wrong: 0 })
  })

  test('if the anomaly lists only the first thousand', () => {
    const added = Array.from({ length: 1200 }, (_, element) => element)
    const history = timed([...added.flatMap((element) => call(0, 'add', element)), ...read([1199])])
    const verdict = verdictOf({ eventual: { valid: false } }, added.slice(0, 1000))
    expect(buildFatePlot(history, verdict)!.totals).toMatchObject({ lost: 1199, kept: 1 })
  })
})

test('all divergent elements are counted, although the anomaly lists only the first thousand', () => {
  const added = Array.from({ length: 1200 }, (_, element) => element)
  const reads = [...call(1, 'read', null, 'ok', added, 'n1'), ...call(2, 'read', null, 'ok', [1199], 'n2')]
  const history = timed([...added.flatMap((element) => call(0, 'add', element)), ...reads])
  const anomalies = [{ checker: 'c', type: 'divergence', summary: '', ops: [], elements: added.slice(0, 1000) }]
  expect(buildFatePlot(history, { ...ofReplicas, anomalies })!.totals).toMatchObject({ divergent: 1199, kept: 1 })
})
