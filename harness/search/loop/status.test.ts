import { expect, test } from 'vitest'
import type { RunSummary } from './coverage.ts'
import type { LevelCoverage, SweepCoverage } from './levels.ts'
import { HuntStatus, type StatusOptions } from './status.ts'

const HOUR_MS = 3_600_000

const describeRest = (levels: readonly Partial<LevelCoverage>[], options: Partial<StatusOptions> = {}): string => {
  const all = levels.map((one, nth) => ({ level: nth + 1, done: 6, waiting: 32, undecided: 0, leftMs: 0, ...one }))
  const sweep = { levels: all } as unknown as SweepCoverage
  return new HuntStatus({
    chooser: { summarize: () => ({ strategies: [], learned: [], sweep }) },
    coverage: { runs: Array.from({ length: 10 }, () => ({}) as RunSummary), tookMs: 20_000, suspicions: new Set() },
    budgetMs: HOUR_MS,
    maxRuns: Infinity,
    level: undefined,
    isBudgetOpen: false,
    jobs: 2,
    ...options,
  })
    .describeRest()
    .join('; ')
}

test('the time left is an estimate of the work, and not the budget', () => {
  const levels = [{ leftMs: 240_000 }, { leftMs: 960_000 }]
  expect(describeRest(levels)).toBe('level 1: 6 of 38; about 2 min left in this level')
  expect(describeRest(levels, { level: 2 })).toBe('level 1: 6 of 38; about 10 min left')
  expect(describeRest([], { maxRuns: 40 })).toBe('about 60 s left')
  expect(describeRest([{}])).toBe('level 1: 6 of 38')
})

test('the budget is named as such, and only if it will end the hunt', () => {
  expect(describeRest([{ leftMs: 4 * HOUR_MS }])).toMatch(
    /about 120 min left in this level; the budget ends in \d+ min$/,
  )
  expect(describeRest([])).toMatch(/^the budget ends in \d+ min$/)
})

test('a hunt that ends with level 1 does not announce level 2', () => {
  expect(describeRest([{ waiting: 0 }, { leftMs: 1000 }], { level: 1 })).toBe('')
})
