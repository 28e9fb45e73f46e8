import { expect, test } from 'vitest'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { RunResult } from '../../executor/executor.ts'
import { type Strategy, StrategyScheduler } from './scheduler.ts'

/** The workload of its runs is its name. */
const define = (name: string, share: number, hasRun = () => true): Strategy => ({
  name,
  share: () => share,
  next: () => (hasRun() ? { run: { workload: name } as RunRecord } : 'not yet'),
})

/** Returns the names of the next strategies. A run of `x` makes ten times as many system calls as the others. */
const play = (scheduler: StrategyScheduler, count: number, measureMs = (_: string) => 1): string =>
  Array.from({ length: count }, () => {
    const { run, learn } = scheduler.next()
    const cost = { systemCalls: run.workload === 'x' ? 1e7 : 1e6 }
    void learn!({ verdict: { outcome: 'violation' }, cost, tookMs: measureMs(run.workload) } as RunResult)
    return run.workload
  }).join('')

test('strategies get work, and not runs, in proportion to their shares', () => {
  const scheduler = new StrategyScheduler([define('a', 1), define('b', 3), define('x', 1)])
  play(scheduler, 410)
  expect(scheduler.accounts).toMatchObject([100, 300, 10].map((runs) => ({ runs, violations: runs, tookMs: runs })))
})

test('the time that runs take does not change their order', () => {
  const open = () => new StrategyScheduler([define('a', 2), define('b', 1), define('x', 4)])
  expect(play(open(), 50, (name) => (name === 'a' ? 1e6 : 1))).toBe(play(open(), 50))
})

test('jobs that start at the same time go to different strategies', () => {
  const scheduler = new StrategyScheduler([define('a', 1), define('b', 1)])
  expect([scheduler.next(), scheduler.next()].map(({ run }) => run.workload)).toEqual(['a', 'b'])
})

test('a strategy that had no run says why, and does not make up for its turns later', () => {
  let hasRun = false
  const scheduler = new StrategyScheduler([define('a', 1, () => hasRun), define('b', 1)])
  expect([play(scheduler, 9), scheduler.accounts[0]!.refusal]).toEqual(['bbbbbbbbb', 'not yet'])
  hasRun = true
  expect([play(scheduler, 6), scheduler.accounts[0]!.refusal]).toEqual(['aababa', undefined])
})

test('a late strategy waits as if it had had a run', () => {
  expect(play(new StrategyScheduler([{ ...define('a', 0.015), isLate: true }, define('b', 1)]), 5)).toBe('bbbab')
})

test('urgent runs go first, and cost their strategy no later turn', () => {
  let runs = 0
  const urgent = { ...define('b', 1, () => ++runs > 0), share: () => (runs < 3 ? Infinity : 1) }
  expect(play(new StrategyScheduler([define('a', 1), urgent]), 7)).toBe('bbbabab')
})
