import { describe, expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import { History } from '../core/history/history.ts'
import multiRegister from '../models/multi-register.ts'
import { linearizable } from '../strong-consistency/linearizable/index.ts'
import { by, fail, historiesOf } from '../testing/transactions.ts'
import { summarizeVerdict } from '../testing/verdicts.ts'
import type { Source } from './isolation/register/order.ts'
import { rwRegister } from './rw-register.ts'

const { concurrent, oneByOne } = historiesOf('rw-register')

const judge = (history: History, sources: readonly Source[] = []) =>
  summarizeVerdict(rwRegister('strict-serializable', sources)(history, unlimited))

interface Case {
  readonly name: string
  readonly history: History
  readonly sources?: readonly Source[]
  readonly types: readonly string[]
  readonly not: string
}

/** From Elle's rw_register_test.clj, unless noted otherwise. */
const cases: readonly Case[] = [
  {
    name: 'no order of two writes is known without a source',
    history: concurrent('wx1wy2', 'wx2wy1', 'rz'),
    types: [],
    not: 'none',
  },
  {
    name: 'G0: later reads tell the order of two writes, by processes',
    history: oneByOne(by(0, 'wx1wy2'), by(1, 'wx2wy1'), by(0, 'rx2'), by(1, 'ry2')),
    sources: ['sequential-keys'],
    types: ['G0'],
    not: 'read-uncommitted',
  },
  {
    name: 'G1a: a read of a failed write',
    history: concurrent(fail('wx1'), 'rx1'),
    types: ['G1a'],
    not: 'read-committed',
  },
  {
    name: 'G1b: a read of an intermediate write',
    history: concurrent('wx1wx2', 'rx1'),
    types: ['G1b'],
    not: 'read-committed',
  },
  {
    name: 'G1c: circular information flow',
    history: concurrent('wx1ry1', 'wy1rx1'),
    types: ['G1c'],
    not: 'read-committed',
  },
  {
    name: 'G2-item: write skew, where registers are linearizable',
    history: History.from([
      ...oneByOne('wx1wy1'),
      ...[...concurrent('rx1wy2', 'ry1wx2')].map((event, at) => ({
        ...event,
        index: 2 + at,
        time: 2 + at,
      })),
    ]),
    sources: ['linearizable-keys'],
    types: ['G2-item'],
    not: 'repeatable-read',
  },
  {
    name: 'internal',
    history: concurrent('rx1rx2', 'wx1', 'wx2'),
    types: ['internal'],
    not: 'read-atomic, consistent-view, repeatable-read',
  },
  {
    name: 'internal: not the own write',
    history: concurrent('rx1wx2rx1', 'wx1'),
    types: ['internal'],
    not: 'read-atomic',
  },
  {
    name: 'reads of the own writes are fine',
    history: concurrent('ry2wx2rx2wx1rx1', 'wy2'),
    types: [],
    not: 'none',
  },
  {
    name: 'the initial state comes before everything',
    history: concurrent('rxry1', 'wy1wx2'),
    types: ['G-single-item'],
    not: 'read-atomic, consistent-view, repeatable-read',
  },
  {
    name: 'writes follow reads: without that source the reads alone still tell (Elle finds nothing)',
    history: concurrent('ry1wx1wy2', 'rx1ry1', 'wy1'),
    types: ['observed-transaction-vanishes'],
    not: 'monotonic-view, monotonic-atomic-view',
  },
  {
    name: 'writes follow reads: read skew',
    history: concurrent('ry1wx1wy2', 'rx1ry1', 'wy1'),
    sources: ['wfr-keys'],
    types: ['G-single-item'],
    not: 'monotonic-view, monotonic-atomic-view',
  },
  {
    name: 'cyclic versions by processes',
    history: oneByOne(by(0, 'wx1'), by(0, 'wx2'), by(0, 'rx1')),
    sources: ['sequential-keys'],
    types: ['cyclic-versions'],
    not: 'read-uncommitted',
  },
  {
    name: 'cyclic versions by real time, with a value that nobody wrote',
    history: oneByOne('wx1', 'rx2', 'rx1'),
    sources: ['linearizable-keys'],
    types: ['cyclic-versions', 'garbage-read'],
    not: 'read-uncommitted',
  },
  {
    name: 'a read of what nobody wrote (Elle finds none)',
    history: oneByOne('wx1', 'rx2'),
    sources: ['linearizable-keys'],
    types: ['garbage-read'],
    not: 'read-committed',
  },
  {
    name: 'lost update',
    history: oneByOne('wx0', 'rx0wx1', 'rx0wx2'),
    types: ['lost-update'],
    not: 'cursor-stability, update-atomic',
  },
  {
    name: 'a fractured read, which no order of the writes explains (Elle finds none)',
    history: concurrent('wx1wy1', 'wx2wy2', 'rx1ry2'),
    types: ['fractured-read'],
    not: 'read-atomic, consistent-view, repeatable-read',
  },
  {
    name: 'what the reader had seen overwritten, which no dependency shows (Elle finds none)',
    history: concurrent('wx1', 'rx1wx2wy1', 'ry1wz1', 'rz1rx1'),
    types: ['causality-violation'],
    not: 'causal-cerone, consistent-view, repeatable-read',
  },
  {
    name: 'a future read',
    history: concurrent('rx1wx1'),
    types: ['future-read'],
    not: 'read-committed',
  },
  {
    name: 'a stale read, where registers are linearizable',
    history: oneByOne('wx1', 'wx2', 'rx1'),
    sources: ['linearizable-keys'],
    types: ['cyclic-versions'],
    not: 'read-uncommitted',
  },
]

/** For each level: 'kept' if it holds, otherwise the anomaly types. */
const levelsOf = (history: History, ...levels: readonly string[]) =>
  levels.map((level) => {
    const { types } = summarizeVerdict(rwRegister(level)(history, unlimited))
    return types.length === 0 ? 'kept' : types.join()
  })

describe('a stale read', () => {
  const real = ['strong-read-committed', 'strong-snapshot-isolation', 'strict-serializable']
  const stale = ['kept', 'G-single-item-realtime', 'G-single-item-realtime']

  test('violates strong snapshot isolation and strict serializability, but not serializability', () => {
    const history = oneByOne(by(0, 'wx1'), by(0, 'wx2'), by(1, 'rx1'))
    expect(levelsOf(history, ...real)).toEqual(stale)
    expect(levelsOf(history, 'strong-session-serializable', 'serializable')).toEqual([
      'kept',
      'kept',
    ])
    expect(linearizable(multiRegister)(history, unlimited).valid).toBe(false)
  })

  test('within one session violates the session levels, but not serializability', () => {
    const history = oneByOne(by(0, 'wx1'), by(0, 'wx2'), by(0, 'rx1'))
    expect(levelsOf(history, 'causal', 'strong-session-serializable')).not.toContain('kept')
    expect(levelsOf(history, 'serializable')).toEqual(['kept'])
  })

  test('is found when only later reads reveal the order of two writes', () => {
    const writes = [...concurrent('wx1', 'wx2')]
    const reads = [...oneByOne(by(2, 'rx1'), by(3, 'rx2'), by(4, 'rx1'))]
    const history = History.from(
      [...writes, ...reads].map((event, at) => ({ ...event, index: at, time: at })),
    )
    expect(levelsOf(history, ...real)).toEqual(stale)
  })

  test('is found in a long history, with a proof of three transactions', () => {
    const writes = Array.from({ length: 2000 }, (_, at) => by(at % 5, `wx${at + 1}`))
    expect(levelsOf(oneByOne(...writes, by(9, 'rx2000')), ...real)).toEqual([
      'kept',
      'kept',
      'kept',
    ])
    const { verdict, types } = judge(oneByOne(...writes, by(9, 'rx1000')))
    expect(types).toEqual(['G-single-item-realtime'])
    expect(verdict.valid === false && verdict.anomalies[0].ops).toHaveLength(3)
    expect(levelsOf(oneByOne(...writes, by(9, 'rx1000')), 'serializable')).toEqual(['kept'])
  })
})

test('reads are checked against default and per-key initial values', () => {
  const initials = { initial: 0, initials: { y: 7 } }
  const at = (...txns: readonly string[]) =>
    summarizeVerdict(rwRegister('serializable', [], initials)(oneByOne(...txns), unlimited)).types
  expect(at('rx0ry7wx1', 'rx1')).toEqual([])
  expect(at('rx')).toEqual(['garbage-read'])
  expect(at('wx1wy1', 'rx0ry1')).toEqual(['G-single-item'])
  const again = rwRegister('serializable', [], initials)(oneByOne('wx0'), unlimited)
  expect(again).toMatchObject({ valid: 'unknown' })
})

test('a read of a value that was written twice may have seen either write', () => {
  expect(judge(concurrent(fail('wx1'), 'wx1', 'rx1')).verdict.valid).toBe(true)
  expect(judge(concurrent('wx1wx2', 'wx1', 'rx1')).types).toEqual([])
  expect(judge(concurrent('rx1wx1', 'wx1')).types).toEqual([])
  expect(judge(concurrent('wx1', 'wx1', 'ry3')).types).toEqual(['garbage-read'])
})

describe('literal histories', () => {
  test.each(cases)('$name', ({ history, sources, types, not }) => {
    const found = judge(history, sources)
    expect(found.types).toEqual(types)
    expect(found.not).toBe(not)
    expect(found.verdict.valid).toBe(types.length === 0)
  })
})
