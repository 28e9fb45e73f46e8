import { expect, test } from 'vitest'
import type { History } from '../core/history/history.ts'
import { type IsolationKind, isolationKinds, type RequiredOrder, satisfiesLevel } from './isolation-oracle.ts'
import { by, createHistoryBuilders, fail, info } from './transactions.ts'

const registers = createHistoryBuilders('rw-register').oneByOne
const lists = createHistoryBuilders('list-append').oneByOne

const init = 'wx1wy1'

/**
 * Anomalies from the literature, each with the strongest level that allows it (Cerone et al. 2015, figure 3; Berenson
 * et al. 1995).
 */
const known: readonly (readonly [name: string, History, RequiredOrder, IsolationKind | undefined])[] = [
  ['a serial history', registers(init, 'rx1', 'wx2'), 'realtime', 'serializable'],
  ['a write skew', registers(init, 'rx1ry1wx2', 'rx1ry1wy2'), 'nothing', 'snapshot-isolation'],
  [
    'a long fork',
    registers(init, 'wx2', 'wy2', 'rx2ry1', 'rx1ry2', 'rx2ry2'),
    'nothing',
    'parallel-snapshot-isolation',
  ],
  ['a lost update', registers(init, 'rx1wx2', 'rx1wx3'), 'nothing', 'prefix'],
  ['a causality violation', registers('wx1', 'rx1wy1', 'ry1rx'), 'nothing', 'read-atomic'],
  ['a fractured read that sees the old value first', registers(init, 'rxry1'), 'nothing', 'monotonic-atomic-view'],
  ['a fractured read that sees the new value first', registers(init, 'ry1rx'), 'nothing', 'read-committed'],
  ['circular information flow', registers('wx1ry1', 'wy1rx1'), 'nothing', undefined],
  ['an intermediate read', registers('wx1wx2', 'rx1'), 'nothing', undefined],
  [
    'a session that does not see its own write',
    registers(by(0, init), by(0, 'rx')),
    'session',
    'monotonic-atomic-view',
  ],
  ['a stale read in another session', registers(init, 'rx'), 'session', 'serializable'],
  ['a stale read when real-time order is required', registers(init, 'rx'), 'realtime', 'monotonic-atomic-view'],
  ['reads that disagree on the order of a list', lists('ax1', 'ax2', 'rx12', 'rx2'), 'nothing', undefined],
  ['a stale read of a list', lists('ax1', 'rx', 'rx1'), 'nothing', 'serializable'],
  ['a read of a value that was never written', registers('rx1'), 'nothing', undefined],
]

/** The levels that each level directly implies. A level that is not listed implies only itself. */
const implied: Readonly<Partial<Record<IsolationKind, readonly IsolationKind[]>>> = {
  serializable: ['snapshot-isolation'],
  'snapshot-isolation': ['parallel-snapshot-isolation', 'prefix'],
  'parallel-snapshot-isolation': ['causal'],
  prefix: ['causal'],
  causal: ['read-atomic'],
  'read-atomic': ['monotonic-atomic-view'],
  'monotonic-atomic-view': ['read-committed'],
}

const weaker = (kind: IsolationKind): ReadonlySet<IsolationKind> =>
  new Set([kind, ...(implied[kind] ?? []).flatMap((next) => [...weaker(next)])])

test.each(known)(
  'for %s, the oracle accepts exactly the levels that the literature allows',
  (_, one, given, strongest) => {
    const kept = isolationKinds.filter((kind) => satisfiesLevel(one, { kind, given }))
    expect(new Set(kept)).toEqual(strongest === undefined ? new Set() : weaker(strongest))
  },
)

test('an indeterminate write may or may not be read, but a failed write must not be', () => {
  const level = { kind: 'serializable', given: 'realtime' } as const
  expect(satisfiesLevel(registers(info('wx1'), 'rx1'), level)).toBe(true)
  expect(satisfiesLevel(registers(info('wx1'), 'rx'), level)).toBe(true)
  expect(satisfiesLevel(registers(fail('wx1'), 'rx'), level)).toBe(true)
  const aborted = registers(fail('wx1'), 'rx1')
  expect(satisfiesLevel(aborted, { kind: 'read-committed', given: 'nothing' })).toBe(false)
})
