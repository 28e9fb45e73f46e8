/**
 * Compares the isolation levels with their definitions on small random histories, and checks the proofs of violations.
 */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Checker, unlimited, type Verdict } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { isolationLevels, listImpliedLevels } from '../../shared/isolation-lattice.ts'
import { restrictToOperations } from '../../testing/histories.ts'
import { transactionalHistories } from '../../testing/isolation-histories.ts'
import {
  type InitialState,
  type IsolationKind,
  type RequiredOrder,
  satisfiesLevel,
} from '../../testing/isolation-oracle.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { createListAppendChecker } from '../list-append.ts'
import { createRwRegisterChecker } from '../rw-register.ts'
import type { DataType } from './initial.ts'

const numRuns = propertyRuns(30)

const checkers: Readonly<Record<DataType, (level: string, initial?: InitialState) => Checker>> = {
  'list-append': (level, initials = {}) => createListAppendChecker(level, { initials }),
  'rw-register': (level, initials = {}) => createRwRegisterChecker(level, [], { initials }),
}
const types = Object.keys(checkers) as DataType[]

const levels: Readonly<Record<string, readonly [IsolationKind, RequiredOrder]>> = {
  'read-committed': ['read-committed', 'nothing'],
  'strong-session-read-committed': ['read-committed', 'session'],
  'strong-read-committed': ['read-committed', 'realtime'],
  'monotonic-atomic-view': ['monotonic-atomic-view', 'nothing'],
  'strong-session-monotonic-atomic-view': ['monotonic-atomic-view', 'session'],
  'read-atomic': ['read-atomic', 'nothing'],
  'strong-session-read-atomic': ['read-atomic', 'session'],
  'causal-cerone': ['causal', 'nothing'],
  causal: ['causal', 'session'],
  prefix: ['prefix', 'nothing'],
  'parallel-snapshot-isolation': ['parallel-snapshot-isolation', 'nothing'],
  'snapshot-isolation': ['snapshot-isolation', 'nothing'],
  serializable: ['serializable', 'nothing'],
  'strong-session-snapshot-isolation': ['snapshot-isolation', 'session'],
  'strong-session-serializable': ['serializable', 'session'],
  'strong-snapshot-isolation': ['snapshot-isolation', 'realtime'],
  'strict-serializable': ['serializable', 'realtime'],
}
const names = Object.keys(levels)

/** The levels that the verdict reports as violated. */
const listViolatedLevels = ({ stats = {} }: Verdict): ReadonlySet<string> =>
  new Set(`${stats.not}, ${stats.alsoNot}`.split(', '))

type Step = readonly [f: string, key: string, value: unknown]

/**
 * Rewrites the history as if its keys had started with the values in `initial`. One read in 19 is left unchanged, to
 * create violations.
 */
const withInitialValues = (history: History, initial: InitialState): History =>
  History.from(
    [...history].map(({ process, type, f, value }, at): EventInput => {
      const seen = (value as readonly Step[]).map(([kind, key, read], index): Step => {
        const begin = initial[key]
        if (type !== 'ok' || kind !== 'r' || begin === undefined || (at + index) % 19 === 0) return [kind, key, read]
        return [kind, key, Array.isArray(begin) ? [...begin, ...(read as unknown[])] : (read ?? begin)]
      })
      return { process, type, f, value: seen }
    }),
  )

describe.each(types)('%s', (type) => {
  const initials = fc.constantFrom<InitialState>(
    {},
    type === 'list-append' ? { x: [91, 92], y: [93] } : { x: 91, y: 92 },
  )

  test('a level holds exactly when its definition allows the history', async () => {
    await fc.assert(
      fc.property(
        transactionalHistories(type, 5),
        initials,
        fc.constantFrom(...names),
        (generated, initial, requested) => {
          const history = withInitialValues(generated, initial)
          const verdict = checkers[type](requested, initial)(history, unlimited)
          const found = listViolatedLevels(verdict)
          const differs = Object.entries(levels).filter(
            ([, [kind, given]], at) =>
              // The brute-force oracle is slow, so each history is compared on only a third of the levels.
              (at + history.length) % 3 === 0 &&
              found.has(names[at]!) === satisfiesLevel(history, { kind, given }, initial),
          )
          expect(differs).toEqual([])
          // Without reads, every level holds, but the verdict is vacuous.
          const isVacuous = verdict.valid === 'unknown' && verdict.code === 'vacuous'
          expect(isVacuous || verdict.valid).toBe(!found.has(requested))
        },
      ),
      { numRuns },
    )
  })

  test('the operations that an anomaly lists still violate the level when all others are removed', async () => {
    await fc.assert(
      fc.property(transactionalHistories(type, 6), fc.constantFrom(...names), (history, level) => {
        const verdict = checkers[type](level)(history, unlimited)
        if (verdict.valid !== false) return
        for (const { type: name, ops } of verdict.anomalies) {
          // Skip anomalies that need no cycle, such as garbage and aborted reads.
          if (!/^(G0|G1c|G2|G-|observed|fractured|causality|long)/.test(name)) continue
          const [kind, given] = levels[level]!
          expect(satisfiesLevel(restrictToOperations(history, ops), { kind, given })).toBe(false)
        }
      }),
      { numRuns },
    )
  })
})

test('a history that is valid at a level is valid at every weaker level', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...types), fc.nat(), async (type, pick) => {
      const [history] = await fc.sample(transactionalHistories(type, 7), { seed: pick, numRuns: 1 })
      const valid = (level: string) => checkers[type](level)(history!, unlimited).valid
      for (const level of isolationLevels)
        if (valid(level) === true)
          for (const weaker of listImpliedLevels(level)) expect([weaker, valid(weaker)]).toEqual([weaker, true])
    }),
    { numRuns: Math.ceil(numRuns / 10) },
  )
})
