import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../core/checker.ts'
import { type EventInput, History } from '../core/history/history.ts'
import { restrictHistory } from '../shared/minimize.ts'
import { transactionalHistories } from '../testing/isolation-histories.ts'
import { createHistoryBuilders, fail, type Txn } from '../testing/transactions.ts'
import { requireAnomalies, summarizeVerdict } from '../testing/verdicts.ts'
import { createListAppendChecker } from './list-append.ts'

const { concurrent, oneByOne } = createHistoryBuilders('list-append')

const judge = (history: History, level = 'strict-serializable') =>
  summarizeVerdict(createListAppendChecker(level)(history, unlimited))

describe('an anomaly report', () => {
  test('has a summary with a reason for each step, and edges between operations', () => {
    const { verdict } = judge(concurrent('ax1ay1', 'ax2ry', 'rx12'))
    expect(requireAnomalies(verdict)).toEqual([
      {
        type: 'G-single-item',
        summary:
          "T1 < T2, because T1's read of y = [] did not see T2's append of 1, which no read saw; " +
          "T2 < T1, because T1 appended 2 to x behind T2's append of 1, as [1 2] shows: " +
          'a contradiction (T1 is operation 1, T2 is operation 0)',
        ops: [0, 1, 2],
        edges: [
          {
            from: 1,
            to: 0,
            relation: 'rw',
            why: "T1's read of y = [] did not see T2's append of 1, which no read saw",
          },
          {
            from: 0,
            to: 1,
            relation: 'ww',
            why: "T1 appended 2 to x behind T2's append of 1, as [1 2] shows",
          },
        ],
      },
    ])
    expect(verdict.stats).toMatchObject({ transactions: 3, 'G-single-item': 1 })
  })

  test('describes at most ten anomalies of a type, but counts all of them', () => {
    const aborted = Array.from({ length: 12 }, () => 'rx1')
    const { verdict, types } = judge(concurrent(fail('ax1'), ...aborted))
    expect(types).toEqual(Array.from({ length: 10 }, () => 'G1a'))
    expect(verdict.stats?.G1a).toBe(12)
  })
})

/**
 * Elle's search times out on this history (`unfindable-g-single`). It has one long cycle with a single anti-dependency,
 * hidden among many cycles with two. The long cycle is a chain of appends whose last transaction misses an append of
 * the first.
 */
test('finds a long G-single cycle among many cycles with two anti-dependencies', () => {
  const [length, noise] = [150, 10]
  const append = (key: string, element: number) => ['append', key, element]
  const upTo = (end: number): number[] => Array.from({ length: end }, (_, at) => at)
  const ring = upTo(length).map((at) => [
    append('ring', at),
    at === 0 ? append('anti', 0) : at === length - 1 ? ['r', 'anti', null] : append(`${at}`, 0),
  ])
  const branches = upTo(length - 1)
    .slice(1)
    .flatMap((at) =>
      upTo(noise - 1).map((index) => {
        if (index === noise - 3)
          return [
            ['r', `${at}`, upTo(noise - 2)],
            ['r', `anti ${at}`, null],
          ]
        if (index === noise - 2) return [append(`anti ${at}`, 0), ['r', 'ring', null]]
        return [append(`${at}`, index + 1)]
      }),
    )
  const all = [...ring, [['r', 'ring', upTo(length)]], ...branches]
  const events = all.flatMap((value): EventInput[] => [
    {
      type: 'invoke',
      process: 0,
      f: 'txn',
      value: value.map(([f, key, given]) => [f, key, f === 'r' ? null : given]),
    },
    { type: 'ok', process: 0, f: 'txn', value },
  ])
  const { verdict } = judge(History.from(events), 'snapshot-isolation')
  const [cycle] = requireAnomalies(verdict)
  expect(cycle.type).toBe('G-single-item')
  expect(cycle.edges).toHaveLength(length)
  expect(cycle.edges!.filter(({ relation }) => relation === 'rw')).toHaveLength(1)
  const namedInSummary = [...cycle.summary.matchAll(/T(\d+) is operation/g)].map(([, name]) => Number(name))
  expect(namedInSummary).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, length - 2, length - 1, length])
  expect(cycle.summary).toMatch(/T8 < T9, because .*; … 139 more …; T148 < T149, .*T150 < T1, because/)
})

test('an anomaly found before a timeout is still reported', () => {
  const history = concurrent('ax1ry1', 'ay1rx1', 'az1', 'rz1')
  const after = (polls: number): Verdict => {
    let left = polls
    return createListAppendChecker('read-committed')(history, {
      exceeded: () => (left-- > 0 ? undefined : 'out of time (1 s)'),
    })
  }
  const verdicts = Array.from({ length: 100 }, (_, polls) => after(polls))
  expect(verdicts[0]).toEqual({ valid: 'unknown', reason: 'out of time (1 s)' })
  expect(judge(history).verdict.stats).not.toHaveProperty('undecided')
  const verdictsWithStats = verdicts.filter(({ stats }) => stats !== undefined)
  for (const { valid, stats } of verdictsWithStats) expect(valid).toBe(stats!.G1c === undefined ? 'unknown' : false)
  expect(new Set(verdictsWithStats.map(({ valid }) => valid))).toEqual(new Set([false, 'unknown']))
})

describe('incomplete or ambiguous histories', () => {
  test('an empty history gets an unknown verdict with the code vacuous', () => {
    const stats = { transactions: 0 }
    expect(judge(concurrent()).verdict).toMatchObject({ valid: 'unknown', code: 'vacuous', stats })
  })

  test('a transaction that never completed may or may not have committed', () => {
    const open: Txn = { text: 'ax1ay1', type: 'none' }
    expect(judge(concurrent(open, 'rx1ry1')).types).toEqual([])
    expect(judge(concurrent(open, 'rx1ry')).types).toEqual(['G-single-item'])
    expect(judge(concurrent(open, 'rxry')).types).toEqual([])
  })

  test('a value that is appended twice makes the verdict unknown', () => {
    const { verdict } = judge(concurrent('ax1', 'ax1', 'rx1'))
    expect(verdict).toMatchObject({
      valid: 'unknown',
      reason: 'operation 0 and operation 1 both append 1 to x: expected every value of a key once',
    })
    expect(judge(concurrent('ax1ax1', 'rx11')).verdict).toMatchObject({
      reason: 'operation 0 appends 1 to x twice: expected every value of a key once',
    })
  })

  test('a value that is appended twice neither hides nor causes an anomaly', () => {
    expect(judge(concurrent('ax1', 'ax1', 'ay1rz', 'az1ry')).types).toEqual(['G2-item'])
    expect(judge(concurrent('ax1', 'ax1', 'rx11')).types).toEqual([])
    expect(judge(concurrent('ax1', fail('ax1'), 'rx1')).types).toEqual([])
    expect(judge(concurrent('ax1ry1', 'ax1', 'rx1ay1')).types).toEqual([])
  })

  test('an unsupported micro-operation makes the verdict unknown', () => {
    const history = History.from([{ type: 'invoke', process: 0, f: 'txn', value: [['inc', 'x', 1]] }])
    expect(judge(history).verdict).toMatchObject({
      valid: 'unknown',
      reason:
        'list-append cannot read this history: operation 0: micro-operation ["inc","x",1]: ' +
        'expected ["append", key, value] or ["r", key, list or null]',
    })
  })
})

describe('two appends to one key that no read saw', () => {
  const skew = concurrent('ryay1ax2', 'rxay3')

  test('conflict under snapshot isolation, where one writer must see the other', () => {
    expect(judge(skew, 'snapshot-isolation').types).toEqual(['G-single-item'])
    expect(judge(skew, 'parallel-snapshot-isolation').types).toEqual(['G-single-item'])
    expect(judge(skew, 'prefix').types).toEqual([])
    expect(judge(concurrent('ryay1', 'rxax3'), 'snapshot-isolation').types).toEqual([])
  })

  test('still conflict under snapshot isolation among 400 other transactions', () => {
    const others = Array.from({ length: 400 }, (_, at) => `az${at + 1}`)
    const { verdict, types } = judge(concurrent('ryay1ax2', 'rxay3', ...others), 'snapshot-isolation')
    expect(types).toEqual(['G-single-item'])
    expect(verdict.valid === false && verdict.anomalies[0].ops).toEqual([0, 1])
  })
})

test("a fractured read is found even if the list ends with the reader's own append", () => {
  const history = concurrent('ax1ay2', 'ax3ryrx13')
  expect(judge(history, 'read-atomic').types).toEqual(['fractured-read'])
  expect(judge(history, 'read-committed').types).toEqual([])
  expect(judge(concurrent('ax1ay2', 'ax3ry2rx13'), 'read-atomic').types).toEqual([])
})

test('reads are checked against the initial elements of a list', () => {
  const at = (...txns: readonly string[]) =>
    summarizeVerdict(createListAppendChecker('serializable', { initials: { x: [8, 9] } })(oneByOne(...txns), unlimited))
      .types
  expect(at('rx89ax1ry', 'rx891')).toEqual([])
  expect(at('rx')).toEqual(['garbage-read'])
  expect(at('ax1ay1', 'rx89ry1')).toEqual(['G-single-item'])
})

test('the operations of an anomaly are enough to reproduce it', async () => {
  await fc.assert(
    fc.property(transactionalHistories('list-append', 7), (history) => {
      const { verdict, types } = judge(history)
      if (verdict.valid !== false) return
      const contradicts = ['incompatible-order', 'duplicate-elements', 'garbage-read']
      const plain = !contradicts.some((type) => types.includes(type))
      for (const { type, ops } of verdict.anomalies) {
        const positions = ops.map((op) => history.columns.index.indexOf(op))
        const alone = judge(restrictHistory(history, positions).history)
        expect(alone.verdict.valid).toBe(false)
        if (plain) expect(alone.types).toContain(type)
      }
    }),
    { numRuns: 150 },
  )
})
