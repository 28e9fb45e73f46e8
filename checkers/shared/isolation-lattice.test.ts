import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  classifyLevels,
  findViolatedLevels,
  isolationLevels,
  listImpliedLevels,
  resolveIsolationLevel,
} from './isolation-lattice.ts'

/** For anomalies that Elle also has, the expected levels follow Elle's tests. */
const weakestViolated: readonly (readonly [types: readonly string[], not: readonly string[]])[] = [
  [[], []],
  [['G0'], ['read-uncommitted']],
  [['duplicate-elements'], ['read-uncommitted']],
  [['cyclic-versions'], ['read-uncommitted']],
  [['G1a'], ['read-committed']],
  [['G1b'], ['read-committed']],
  [['G1c'], ['read-committed']],
  [['future-read'], ['read-committed']],
  [['incompatible-order'], ['read-committed']],
  [['dirty-update'], ['read-committed']],
  [['garbage-read'], ['read-committed']],
  [['internal'], ['read-atomic']],
  [['lost-update'], ['cursor-stability', 'update-atomic']],
  [['G-single'], ['consistent-view']],
  [['G-single-item'], ['consistent-view', 'repeatable-read']],
  [['G-nonadjacent'], ['snapshot-isolation']],
  [['G-nonadjacent-item'], ['snapshot-isolation', 'repeatable-read']],
  [['G2-item'], ['repeatable-read']],
  [['observed-transaction-vanishes'], ['monotonic-view', 'monotonic-atomic-view']],
  [['fractured-read'], ['read-atomic', 'consistent-view', 'repeatable-read']],
  [['causality-violation'], ['causal-cerone', 'consistent-view', 'repeatable-read']],
  [['G2'], ['serializable']],
  [['G0-process'], ['strong-session-read-uncommitted']],
  [['G1c-process'], ['strong-session-read-committed']],
  [['G-single-item-process'], ['strong-session-snapshot-isolation']],
  [['G2-item-process'], ['strong-session-serializable']],
  [['G0-realtime'], ['strong-read-uncommitted']],
  [['G1c-realtime'], ['strong-read-committed']],
  [['G-nonadjacent-item-realtime'], ['strong-snapshot-isolation']],
  [['G2-item-realtime'], ['strict-serializable']],
  [
    ['G2-item', 'G-single-item-realtime'],
    ['repeatable-read', 'strong-snapshot-isolation'],
  ],
]

describe('classifyLevels reports the weakest violated isolation levels:', () => {
  test.each(weakestViolated)('the anomalies %j give %j', (types, not) => {
    expect(classifyLevels(types, () => true).not).toEqual(not)
  })
})

test('every level is satisfied or violated, and violating a level violates all stronger ones', async () => {
  const types = [...new Set(weakestViolated.flatMap(([some]) => some))]
  await fc.assert(
    fc.property(fc.subarray(types), (some) => {
      const { not, alsoNot, strongest } = classifyLevels(some, () => true)
      const broken = findViolatedLevels(some)
      expect(new Set([...not, ...alsoNot])).toEqual(new Set(broken))
      for (const level of isolationLevels) {
        const weaker = [...listImpliedLevels(level)]
        if (weaker.some((one) => broken.has(one))) expect(broken.has(level)).toBe(true)
        else expect(strongest.some((one) => listImpliedLevels(one).has(level))).toBe(true)
      }
    }),
  )
})

test('the strongest level implies all others, and all imply the weakest', () => {
  expect(listImpliedLevels('strict-serializable')).toEqual(new Set(isolationLevels))
  for (const level of isolationLevels) expect(listImpliedLevels(level)).toContain('read-uncommitted')
})

test('a level that is neither proven nor violated is undecided', () => {
  const isProven = (level: string): boolean => listImpliedLevels('causal').has(level)
  expect(classifyLevels(['G2-item', 'G-single-item-realtime'], isProven)).toMatchObject({
    strongest: ['causal'],
    undecided: ['strong-session-snapshot-isolation', 'strong-read-committed'],
  })
})

test('a level can be looked up by its own name or its Adya name', () => {
  expect(resolveIsolationLevel('PL-2.99')).toBe('repeatable-read')
  expect(resolveIsolationLevel('serializable')).toBe('serializable')
  expect(resolveIsolationLevel('constructor')).toBeUndefined()
})
