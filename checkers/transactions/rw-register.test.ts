import { describe, expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import { History } from '../core/history/history.ts'
import multiRegister from '../models/multi-register.ts'
import { linearizable } from '../strong-consistency/linearizable/index.ts'
import { by, createHistoryBuilders, fail } from '../testing/transactions.ts'
import { summarizeVerdict } from '../testing/verdicts.ts'
import type { VersionOrderSource } from './isolation/register/order.ts'
import { createRwRegisterChecker } from './rw-register.ts'

const { concurrent, oneByOne } = createHistoryBuilders('rw-register')

const judge = (history: History, sources: readonly VersionOrderSource[] = []) =>
  summarizeVerdict(createRwRegisterChecker('strict-serializable', sources)(history, unlimited))

interface Case {
  readonly name: string
  readonly history: History
  readonly sources?: readonly VersionOrderSource[]
  readonly types: readonly string[]
  readonly not: string
}

/** From Elle's rw_register_test.clj, unless noted otherwise. */
const cases: readonly Case[] = [
  {
    name: 'two concurrent writers are valid if nothing reveals the order of their writes',
    history: concurrent('wx1wy2', 'wx2wy1', 'rz'),
    types: [],
    not: 'none',
  },
  {
    name: 'with sequential keys, later reads reveal a G0 cycle between two writers',
    history: oneByOne(by(0, 'wx1wy2'), by(1, 'wx2wy1'), by(0, 'rx2'), by(1, 'ry2')),
    sources: ['sequential-keys'],
    types: ['G0'],
    not: 'read-uncommitted',
  },
  {
    name: 'a read of a failed write is G1a',
    history: concurrent(fail('wx1'), 'rx1'),
    types: ['G1a'],
    not: 'read-committed',
  },
  {
    name: 'a read of an intermediate write is G1b',
    history: concurrent('wx1wx2', 'rx1'),
    types: ['G1b'],
    not: 'read-committed',
  },
  {
    name: 'two transactions that read from each other are G1c',
    history: concurrent('wx1ry1', 'wy1rx1'),
    types: ['G1c'],
    not: 'read-committed',
  },
  {
    name: 'with linearizable keys, write skew is G2-item',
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
    name: 'two reads of one key that differ within a transaction are an internal anomaly',
    history: concurrent('rx1rx2', 'wx1', 'wx2'),
    types: ['internal'],
    not: 'read-atomic, consistent-view, repeatable-read',
  },
  {
    name: 'a read that misses a write of its own transaction is an internal anomaly',
    history: concurrent('rx1wx2rx1', 'wx1'),
    types: ['internal'],
    not: 'read-atomic',
  },
  {
    name: 'reads of the writes of the same transaction are valid',
    history: concurrent('ry2wx2rx2wx1rx1', 'wy2'),
    types: [],
    not: 'none',
  },
  {
    name: 'reading nil for one key of a transaction and its write for another is G-single-item',
    history: concurrent('rxry1', 'wy1wx2'),
    types: ['G-single-item'],
    not: 'read-atomic, consistent-view, repeatable-read',
  },
  {
    name: 'without wfr-keys, read skew is still found as observed-transaction-vanishes (Elle misses it)',
    history: concurrent('ry1wx1wy2', 'rx1ry1', 'wy1'),
    types: ['observed-transaction-vanishes'],
    not: 'monotonic-view, monotonic-atomic-view',
  },
  {
    name: 'with wfr-keys, read skew is G-single-item',
    history: concurrent('ry1wx1wy2', 'rx1ry1', 'wy1'),
    sources: ['wfr-keys'],
    types: ['G-single-item'],
    not: 'monotonic-view, monotonic-atomic-view',
  },
  {
    name: 'with sequential keys, a process that reads a value that it has overwritten gives cyclic-versions',
    history: oneByOne(by(0, 'wx1'), by(0, 'wx2'), by(0, 'rx1')),
    sources: ['sequential-keys'],
    types: ['cyclic-versions'],
    not: 'read-uncommitted',
  },
  {
    name: 'with linearizable keys, a garbage read between two uses of one value also gives cyclic-versions',
    history: oneByOne('wx1', 'rx2', 'rx1'),
    sources: ['linearizable-keys'],
    types: ['cyclic-versions', 'garbage-read'],
    not: 'read-uncommitted',
  },
  {
    name: 'a read of a value that was never written is a garbage read (Elle misses it)',
    history: oneByOne('wx1', 'rx2'),
    sources: ['linearizable-keys'],
    types: ['garbage-read'],
    not: 'read-committed',
  },
  {
    name: 'two transactions that read the same version and overwrite it are a lost update',
    history: oneByOne('wx0', 'rx0wx1', 'rx0wx2'),
    types: ['lost-update'],
    not: 'cursor-stability, update-atomic',
  },
  {
    name: 'reading x from one writer of both keys and y from another is a fractured read (Elle misses it)',
    history: concurrent('wx1wy1', 'wx2wy2', 'rx1ry2'),
    types: ['fractured-read'],
    not: 'read-atomic, consistent-view, repeatable-read',
  },
  {
    name: 'reading a value that was overwritten in the causal past is a causality violation (Elle misses it)',
    history: concurrent('wx1', 'rx1wx2wy1', 'ry1wz1', 'rz1rx1'),
    types: ['causality-violation'],
    not: 'causal-cerone, consistent-view, repeatable-read',
  },
  {
    name: 'a read of a value that its transaction writes later is a future read',
    history: concurrent('rx1wx1'),
    types: ['future-read'],
    not: 'read-committed',
  },
  {
    name: 'with linearizable keys, a stale read gives cyclic-versions',
    history: oneByOne('wx1', 'wx2', 'rx1'),
    sources: ['linearizable-keys'],
    types: ['cyclic-versions'],
    not: 'read-uncommitted',
  },
]

/** Checks the history at each level. Each result is 'kept' if the level holds, and otherwise the anomaly types. */
const checkAtLevels = (history: History, ...levels: readonly string[]) =>
  levels.map((level) => {
    const { types } = summarizeVerdict(createRwRegisterChecker(level)(history, unlimited))
    return types.length === 0 ? 'kept' : types.join()
  })

describe('a stale read', () => {
  const realTimeLevels = ['strong-read-committed', 'strong-snapshot-isolation', 'strict-serializable']
  const staleReadResults = ['kept', 'G-single-item-realtime', 'G-single-item-realtime']

  test('violates strong snapshot isolation and strict serializability, but not serializability', () => {
    const history = oneByOne(by(0, 'wx1'), by(0, 'wx2'), by(1, 'rx1'))
    expect(checkAtLevels(history, ...realTimeLevels)).toEqual(staleReadResults)
    expect(checkAtLevels(history, 'strong-session-serializable', 'serializable')).toEqual(['kept', 'kept'])
    expect(linearizable(multiRegister)(history, unlimited).valid).toBe(false)
  })

  test('within one session violates the session levels, but not serializability', () => {
    const history = oneByOne(by(0, 'wx1'), by(0, 'wx2'), by(0, 'rx1'))
    expect(checkAtLevels(history, 'causal', 'strong-session-serializable')).not.toContain('kept')
    expect(checkAtLevels(history, 'serializable')).toEqual(['kept'])
  })

  test('is found when only later reads reveal the order of two writes', () => {
    const writes = [...concurrent('wx1', 'wx2')]
    const reads = [...oneByOne(by(2, 'rx1'), by(3, 'rx2'), by(4, 'rx1'))]
    const history = History.from([...writes, ...reads].map((event, at) => ({ ...event, index: at, time: at })))
    expect(checkAtLevels(history, ...realTimeLevels)).toEqual(staleReadResults)
  })

  test('is found in a long history, with a proof of three transactions', () => {
    const writes = Array.from({ length: 2000 }, (_, at) => by(at % 5, `wx${at + 1}`))
    expect(checkAtLevels(oneByOne(...writes, by(9, 'rx2000')), ...realTimeLevels)).toEqual(['kept', 'kept', 'kept'])
    const { verdict, types } = judge(oneByOne(...writes, by(9, 'rx1000')))
    expect(types).toEqual(['G-single-item-realtime'])
    expect(verdict.valid === false && verdict.anomalies[0].ops).toHaveLength(3)
    expect(checkAtLevels(oneByOne(...writes, by(9, 'rx1000')), 'serializable')).toEqual(['kept'])
  })
})

test('reads are checked against default and per-key initial values', () => {
  const initials = { initial: 0, initials: { y: 7 } }
  const at = (...txns: readonly string[]) =>
    summarizeVerdict(createRwRegisterChecker('serializable', [], initials)(oneByOne(...txns), unlimited)).types
  expect(at('rx0ry7wx1', 'rx1')).toEqual([])
  expect(at('rx')).toEqual(['garbage-read'])
  expect(at('wx1wy1', 'rx0ry1')).toEqual(['G-single-item'])
  const again = createRwRegisterChecker('serializable', [], initials)(oneByOne('wx0'), unlimited)
  expect(again).toMatchObject({ valid: 'unknown' })
})

test('a read of a value that was written twice may have seen either write', () => {
  expect(judge(concurrent(fail('wx1'), 'wx1', 'rx1')).verdict.valid).toBe(true)
  expect(judge(concurrent('wx1wx2', 'wx1', 'rx1')).types).toEqual([])
  expect(judge(concurrent('rx1wx1', 'wx1')).types).toEqual([])
  expect(judge(concurrent('wx1', 'wx1', 'ry3')).types).toEqual(['garbage-read'])
})

describe('hand-written histories', () => {
  test.each(cases)('$name', ({ history, sources, types, not }) => {
    const found = judge(history, sources)
    expect(found.types).toEqual(types)
    expect(found.not).toBe(not)
    expect(found.verdict.valid).toBe(types.length === 0)
  })
})
