import { expect, test } from 'vitest'
import type { RunRecord } from '../../../results/run.ts'
import type { RunResult } from '../../executor/executor.ts'
import { Search } from './search.ts'

const run = {
  seed: 1,
  nodes: 1,
  concurrency: 1,
  backend: 'virtual-time',
  schedule: { episodes: [] },
} as unknown as RunRecord
const valid = { valid: true, outcome: 'valid', reasons: [], anomalies: [] }
const crashed = { valid: false, outcome: 'violation', reasons: [], anomalies: [{ type: 'crash', summary: 'n0' }] }
const failed = { valid: 'unknown', outcome: 'error', reasons: [{ code: 'bug', message: 'n0' }], anomalies: [] }

/** Returns a search whose runs get these verdicts. */
const createSearch = (verdicts: object[], restores = 0): Search => {
  const execute = async () => ({ verdict: verdicts.shift(), cost: { restores }, tookMs: 1 }) as unknown as RunResult
  return new Search({
    executor: { backlog: () => 1, run: execute },
    backend: run.backend,
    budgetMs: Infinity,
    maxRuns: 2,
    printLine() {},
    signal: new AbortController().signal,
  })
}

test.each([
  [0, 'unknown'],
  [1, 'valid'],
])('after %i restores, a violation that does not replay leaves the hunt %s', async (restores, outcome) => {
  const search = createSearch([crashed, valid, valid], restores)
  await search.execute({ run, isSmall: true })
  await search.execute({ run })
  expect(search.conclude([], undefined).outcome).toBe(outcome)
})

test.each([crashed, failed])('a trial that ends with the outcome $outcome blames nobody', async (verdict) => {
  const search = createSearch([verdict, valid])
  expect((await search.execute({ run, isSmall: true, isTrial: true }))!.verdict.valid).toBe('unknown')
  await search.execute({ run })
  expect(search.conclude([], undefined).outcome).toBe('valid')
})
