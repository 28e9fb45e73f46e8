/** Tests the checkers for fixed workloads: long fork, write skew, dirty read, causal reverse and monotonic. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Checker, unlimited } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { propertyRuns } from '../testing/runs.ts'
import { by, createHistoryBuilders, fail, info } from '../testing/transactions.ts'
import { listAnomalyTypes } from '../testing/verdicts.ts'
import { writtenOnceHistories } from '../testing/written-once.ts'
import { causalReverseChecker } from './causal-reverse.ts'
import { dirtyReadChecker } from './dirty-read.ts'
import { longForkChecker } from './long-fork.ts'
import { monotonicChecker } from './monotonic/index.ts'
import { writeSkewChecker } from './write-skew.ts'

const { oneByOne: history, concurrent: concurrently } = createHistoryBuilders('rw-register')
const lists = createHistoryBuilders('list-append').oneByOne

const numRuns = propertyRuns(400)

const anomalyTypes = (checker: Checker, one: History) => listAnomalyTypes(checker(one, unlimited))

/** A committed transaction with its reads and the keys that it wrote. */
interface CommittedTransaction {
  readonly start: number
  readonly end: number
  readonly reads: ReadonlyMap<string, unknown>
  readonly writes: readonly string[]
}

const committedTransactions = (one: History): readonly CommittedTransaction[] =>
  [...one.operations()].flatMap(({ invoke, completion, outcome }) => {
    if (outcome !== 'ok') return []
    const steps = completion!.value as readonly (readonly [string, string, unknown])[]
    return [
      {
        start: invoke.index,
        end: completion!.index,
        reads: new Map(steps.flatMap(([f, key, value]) => (f === 'r' ? [[key, value] as const] : []))),
        writes: steps.flatMap(([f, key]) => (f === 'w' ? [key] : [])),
      },
    ]
  })

const pairs = <T>(all: readonly T[]): readonly (readonly [T, T])[] =>
  all.flatMap((one) => all.flatMap((other) => (one === other ? [] : [[one, other] as const])))

/** Asserts on random histories that the checker reports `type` if and only if the definition holds. */
const expectAgreement = async (
  checker: Checker,
  type: string,
  definition: (all: readonly CommittedTransaction[]) => boolean,
) =>
  await fc.assert(
    fc.property(writtenOnceHistories, (one) => {
      expect(anomalyTypes(checker, one).includes(type)).toBe(definition(committedTransactions(one)))
    }),
    { numRuns },
  )

describe('long-fork', () => {
  test('reports two reads that each miss a write that the other saw', () => {
    const one = history('wx1', 'wy1', 'rx1 ry', 'rx ry1')
    expect(longForkChecker(one, unlimited)).toMatchObject({
      anomalies: [
        {
          type: 'long-fork',
          ops: [0, 2, 4, 6],
          summary:
            'operation 4 saw x written and y not, operation 6 saw y written and x not: ' +
            'no order of the two writes explains both',
        },
      ],
    })
  })

  test('accepts reads that see the writes in the same order, and reads of different keys', () => {
    expect(anomalyTypes(longForkChecker, history('wx1', 'wy1', 'rx1 ry', 'rx1 ry1', 'rx rz', 'ry rz'))).toEqual([])
  })

  test('ignores reads of a single key', () => {
    const { stats } = longForkChecker(history('wx1', 'wy1', 'rx1', 'rx1 ry1'), unlimited)
    expect(stats).toEqual({ reads: 1, forks: 0 })
  })

  test('is unknown if a key is written twice', () => {
    expect(longForkChecker(history('wx1', 'wx2', 'rx1 ry', 'rx1 ry'), unlimited)).toMatchObject({
      reason: 'operation 0 and operation 2 both write x: expected every key once at most',
    })
  })

  test('reports a fork in a random history if and only if a pairwise comparison of reads finds one', async () => {
    const multiKeyReads = (all: readonly CommittedTransaction[]) =>
      all.filter(({ reads, writes }) => writes.length === 0 && reads.size > 1)
    const sees = ({ reads }: CommittedTransaction, key: string): boolean => reads.get(key) !== null
    await expectAgreement(longForkChecker, 'long-fork', (all) =>
      pairs(multiKeyReads(all)).some(([one, other]) => {
        const keys = [...one.reads.keys()]
        if (keys.join() !== [...other.reads.keys()].join()) return false
        const ahead = (a: CommittedTransaction, b: CommittedTransaction) =>
          keys.some((key) => sees(a, key) && !sees(b, key))
        return ahead(one, other) && ahead(other, one)
      }),
    )
  })
})

describe('write-skew', () => {
  test("reports two transactions that each miss the other's write", () => {
    expect(writeSkewChecker(concurrently('rx ry wx1', 'rx ry wy1'), unlimited)).toMatchObject({
      anomalies: [
        {
          type: 'write-skew',
          ops: [0, 1],
          edges: [
            { from: 0, to: 1, relation: 'rw' },
            { from: 1, to: 0, relation: 'rw' },
          ],
        },
      ],
    })
  })

  test('accepts two transactions if one sees the write of the other, or fails', () => {
    expect(anomalyTypes(writeSkewChecker, history('rx ry wx1', 'rx1 ry wy1'))).toEqual([])
    expect(anomalyTypes(writeSkewChecker, history('rx ry wx1', fail('rx ry wy1')))).toEqual([])
  })

  test('reports write skew in a random history if and only if a pairwise comparison finds it', async () => {
    await expectAgreement(writeSkewChecker, 'write-skew', (all) =>
      pairs(all).some(([one, other]) => {
        const misses = (a: CommittedTransaction, b: CommittedTransaction) =>
          b.writes.some((key) => a.reads.get(key) === null)
        return misses(one, other) && misses(other, one)
      }),
    )
  })
})

describe('dirty-read', () => {
  test('reports a read of a failed write', () => {
    expect(dirtyReadChecker(history(fail('wx1 wy1'), 'rx1 ry1'), unlimited)).toMatchObject({
      anomalies: [{ type: 'dirty-read', ops: [0, 2] }],
    })
  })

  test('reports a read that mixes two transactions that both set both rows', () => {
    const one = history('wx1 wy1', 'wy2 wx2', 'ry2 rx1')
    expect(dirtyReadChecker(one, unlimited)).toMatchObject({
      anomalies: [
        {
          type: 'inconsistent-read',
          ops: [0, 2, 4],
          summary: 'operation 4 read y = 2 and x = 1: operation 2 and operation 0 set both rows, each',
        },
      ],
    })
    expect(anomalyTypes(dirtyReadChecker, history('wx1 wy1', 'rx1 ry'))).toEqual(['inconsistent-read'])
  })

  test('accepts different values in rows that were not written together', () => {
    expect(anomalyTypes(dirtyReadChecker, history('wx1 wy1', 'wx2', 'rx2 ry1'))).toEqual([])
    expect(anomalyTypes(dirtyReadChecker, history('wx1 wy1', 'wx2 wy2', 'rx2 ry2', 'rx1 ry1'))).toEqual([])
  })

  test("ignores a transaction's reads of its own writes", () => {
    expect(anomalyTypes(dirtyReadChecker, history('wx1 wy1', 'wx2 rx2 ry1 wy2'))).toEqual([])
  })

  test('finds an inconsistent pair among unrelated rows', () => {
    const one = history('wx1 wy1', 'wx2 wy2', 'wz3', 'rz3 rx1 ry2')
    expect(anomalyTypes(dirtyReadChecker, one)).toEqual(['inconsistent-read'])
  })

  test('is unknown if a value is written twice', () => {
    expect(dirtyReadChecker(history('wx1', 'wx1', 'rx1'), unlimited)).toMatchObject({
      reason: 'operation 0 and operation 2 both write 1 to x: expected every value of a key once',
    })
    expect(anomalyTypes(dirtyReadChecker, history('wx1 wy1', 'wx1', 'wx2 wy2', 'rx1 ry2'))).toEqual([])
  })

  test('reports exactly the dirty and inconsistent reads in random histories where each write sets all rows', async () => {
    const round = fc.record({
      fails: fc.nat(4),
      shown: fc.array(fc.nat(3), { minLength: 2, maxLength: 2 }),
    })
    await fc.assert(
      fc.property(fc.array(round, { minLength: 1, maxLength: 5 }), (rounds) => {
        const writes = rounds.map(({ fails }, at) =>
          fails === 0 ? fail(`wx${at + 1} wy${at + 1}`) : `wx${at + 1} wy${at + 1}`,
        )
        const text = (value: number): string => (value === 0 || value > rounds.length ? '' : String(value))
        const reads = rounds.map(({ shown: [x, y] }) => `rx${text(x!)} ry${text(y!)}`)
        const shown = rounds.map((one) => one.shown.map(text))
        const found = anomalyTypes(dirtyReadChecker, history(...writes, ...reads))
        expect(found.includes('inconsistent-read')).toBe(shown.some(([x, y]) => x !== y))
        const failed = rounds.flatMap(({ fails }, at) => (fails === 0 ? [String(at + 1)] : []))
        expect(found.includes('dirty-read')).toBe(shown.flat().some((one) => failed.includes(one)))
      }),
      { numRuns: numRuns / 4 },
    )
  })
})

describe('causal-reverse', () => {
  test('reports a read that sees a later write but misses an earlier one', () => {
    expect(causalReverseChecker(history('wx1', 'wy1', 'rx ry1'), unlimited)).toMatchObject({
      anomalies: [
        {
          type: 'causal-reverse',
          ops: [0, 2, 4],
          summary:
            'operation 4 saw y, which operation 2 began to write at event 2, and not x, which ' +
            'operation 0 had written by event 1',
        },
      ],
    })
  })

  test('accepts a missed write if it overlapped the write that was seen, or has an unknown outcome', () => {
    expect(anomalyTypes(causalReverseChecker, concurrently('wx1', 'wy1', 'rx ry1'))).toEqual([])
    expect(anomalyTypes(causalReverseChecker, history(info('wx1'), 'wy1', 'rx ry1'))).toEqual([])
  })

  test('reports a causal reverse in a random history if and only if brute force finds one', async () => {
    await expectAgreement(causalReverseChecker, 'causal-reverse', (all) =>
      all.some((reader) =>
        pairs(all).some(
          ([early, late]) =>
            early !== reader &&
            late !== reader &&
            early.end < late.start &&
            early.writes.some((key) => reader.reads.get(key) === null) &&
            late.writes.some((key) => reader.reads.get(key) === 1),
        ),
      ),
    )
  })
})

describe('monotonic', () => {
  test('reports a process that reads a shorter list than before', () => {
    expect(monotonicChecker(lists('ax1', by(1, 'rx1'), by(1, 'rx')), unlimited)).toMatchObject({
      anomalies: [
        {
          type: 'non-monotonic-read',
          ops: [2, 4],
          summary: 'process 1 read x = [1] (operation 2), and x = [] later (operation 4)',
        },
      ],
    })
  })

  test('reports a cycle if one read has the longer x and another has the longer y', () => {
    const one = lists('ax1', 'ay1', 'rx1 ry', 'rx ry1')
    expect(monotonicChecker(one, unlimited)).toMatchObject({
      anomalies: [{ type: 'cyclic-reads', ops: [4, 6], edges: [{}, {}] }],
    })
  })

  test('compares each read with the longest earlier read of its process', () => {
    const read = (text: string) => by(1, text)
    const one = lists('ax1', 'ax2', 'ax3', read('rx123'), read('rx1'), read('rx12'))
    expect(monotonicChecker(one, unlimited)).toMatchObject({ stats: { 'non-monotonic-read': 2 } })
  })

  test('accepts a stale read by a different process', () => {
    expect(anomalyTypes(monotonicChecker, lists('ax1', 'ay1', 'rx1 ry1', 'rx ry'))).toEqual([])
  })

  test('reports the same anomaly types as a pairwise comparison of random reads', async () => {
    const read = fc.record({
      process: fc.nat(1),
      lengths: fc.array(fc.nat(2), { minLength: 3, maxLength: 3 }),
    })
    await fc.assert(
      fc.property(fc.array(read, { minLength: 1, maxLength: 5 }), (reads) => {
        const list = (length: number): string => '12'.slice(0, length)
        const text = reads.map(({ process, lengths }) => {
          const [x, y, z] = lengths.map(list)
          return by(process, `rx${x} ry${y} rz${z}`)
        })
        const found = anomalyTypes(monotonicChecker, lists(...text))
        const shorter = (a: readonly number[], b: readonly number[]) => a.some((one, at) => one < b[at]!)
        const all = reads.map(({ lengths }) => lengths)
        // All reads cover the same keys, so it is enough to look for cycles of two reads, where each read has one
        // longer list.
        const cyclic = pairs(all).some(([a, b]) => shorter(a, b) && shorter(b, a))
        expect(found.includes('cyclic-reads')).toBe(cyclic)
        const back = reads.some(({ process, lengths }, at) =>
          reads.slice(0, at).some((other) => other.process === process && shorter(lengths, other.lengths)),
        )
        expect(found.includes('non-monotonic-read')).toBe(back)
      }),
      { numRuns },
    )
  })
})
