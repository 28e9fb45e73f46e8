/** A few transactions must get the same verdict alone as in a long history of unrelated transactions. */
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Checker, unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { transactionalHistories } from '../../testing/isolation-histories.ts'
import { historiesOf } from '../../testing/transactions.ts'
import { summarizeVerdict } from '../../testing/verdicts.ts'
import { listAppend } from '../list-append.ts'
import { rwRegister } from '../rw-register.ts'
import type { DataType } from './initial.ts'

const numRuns = Number(process.env.SCHISM_RUNS ?? 8)

const checkers: Readonly<Record<DataType, (level: string) => Checker>> = {
  'list-append': listAppend,
  'rw-register': rwRegister,
}

/** Appends 1,100 transactions on another key to the history. The first of them also writes `keys`. */
const amongOthers = (history: History, type: DataType, keys: readonly string[] = []) => {
  const f = type === 'list-append' ? 'append' : 'w'
  const others = Array.from({ length: 1100 }, (_, at): EventInput[] => {
    const shared = at === 0 ? keys.map((key) => [f, key, 999]) : []
    const call = { process: 99, f: 'txn', value: [[f, 'other', at], ...shared] }
    return [
      { ...call, type: 'invoke' },
      { ...call, type: 'ok' },
    ]
  })
  const own = [...history].map(
    ({ process, type: kind, f: name, value }): EventInput => ({
      process,
      type: kind,
      f: name,
      value,
    }),
  )
  return History.from([...own, ...others.flat()])
}

const kinds: readonly (readonly [string, readonly string[]])[] = [
  ['on other keys', []],
  ['with a key in common', ['x', 'y', 'z']],
]

describe.each(Object.keys(checkers) as DataType[])('%s', (type) => {
  const broken = (history: History, level: string): string =>
    String(checkers[type](level)(history, unlimited).stats?.not)

  test('violates the same levels when transactions on other keys are added', () => {
    // // Violations of weaker levels are found at any history length, so they are not interesting here.
    const subtle = transactionalHistories(type, 5).filter((history) =>
      /^(consistent-view|repeatable-read|prefix|snapshot|serializable)/.test(
        broken(history, 'serializable'),
      ),
    )
    fc.assert(
      fc.property(subtle, fc.constantFrom('serializable', 'causal'), (history, level) => {
        expect(broken(amongOthers(history, type), level)).toBe(broken(history, level))
      }),
      { numRuns },
    )
  })
})

test.each(kinds)('a G-single is found among many other transactions %s', (_, keys) => {
  const history = historiesOf('rw-register').oneByOne('wx1wy1', 'rywy2', 'rx1ry2')
  for (const level of ['serializable', 'snapshot-isolation'])
    expect(
      summarizeVerdict(rwRegister(level)(amongOthers(history, 'rw-register', keys), unlimited)),
    ).toMatchObject({ types: ['G-single-item'], not: 'consistent-view, repeatable-read' })
})
