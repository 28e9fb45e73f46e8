import { expect, test } from 'vitest'
import { testExcuse } from '../../../checkers/testing/excuses.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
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
const crash = { checker: 'run-processes', type: 'crash', summary: 'n0' }
const crashed = { valid: false, outcome: 'violation', reasons: [], anomalies: [crash] }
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

test('a violation that a replay has confirmed still counts the restore of its branch', async () => {
  const search = createSearch([crashed, crashed], 1)
  const result = await search.execute({ run, isSmall: true })
  expect(result).toMatchObject({ verdict: crashed, cost: { restores: 2 } })
})

const lost = { ...crashed, anomalies: [{ checker: 'set', type: 'lost' }] }

test.each([
  ['a crash after a fault', crashed, 1, 'valid'],
  ['an error', failed, 0, 'valid'],
  ['a wrong answer without faults', lost, 0, 'valid'],
  ['a wrong answer after a fault', lost, 1, 'violation'],
])('one replica alone, with %s', async (_, verdict, faults, outcome) => {
  const search = createSearch([valid, verdict, verdict])
  await search.execute({ run })
  const schedule = { episodes: Array(faults).fill({ fault: 'kill' }) }
  await search.execute({ run: { ...run, schedule }, isSmall: true, isLoneReplica: true })
  expect(search.conclude([], undefined).outcome).toBe(outcome)
})

testExcuse('dismissed-trial', 'a replica that loses a write when it is killed alone', async () => {
  const search = createSearch([valid, lost, lost])
  await search.execute({ run })
  const schedule = { episodes: Array(1).fill({ fault: 'kill' }) }
  await search.execute({ run: { ...run, schedule }, isSmall: true, isLoneReplica: true })
  return search.conclude([], undefined).outcome
})

testExcuse('unconfirmed-branch', 'a crash of a branch whose replay has no verdict', async () => {
  const undecided = { ...failed, outcome: 'unknown', reasons: [{ code: 'not-recovered', message: 'n0' }] }
  const search = createSearch([crashed, undecided, valid], 1)
  await search.execute({ run, isSmall: true })
  await search.execute({ run })
  return search.conclude([], undefined).outcome
})

test('a search counts the branches and the lone replicas that it has excused', async () => {
  const search = createSearch([crashed, valid, crashed], 1)
  await search.execute({ run, isSmall: true })
  await search.execute({ run, isSmall: true, isLoneReplica: true })
  expect(search.tally.excuses.map(({ name }) => name)).toEqual(['unconfirmed-branch', 'dismissed-trial'])
})
