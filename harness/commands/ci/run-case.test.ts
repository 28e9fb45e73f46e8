import { expect, test } from 'vitest'
import { conclusionFromReason, type Outcome } from '../../../results/outcome.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { Case } from './case.ts'
import { runCase } from './run-case.ts'

const finding = { run: { backend: 'sim', seed: 1 }, finding: { options: {} } } as Case

/** Runs the case of a finding whose own seed is unknown, as is every seed that is not listed. */
const conclude = async (outcomes: Readonly<Record<number, Outcome | 'abandoned'>>): Promise<Outcome> => {
  const run = async ({ spec }: { readonly spec: { readonly seed: number } }) => {
    const outcome = outcomes[spec.seed] ?? 'unknown'
    const conclusion = outcome === 'abandoned' ? conclusionFromReason(outcome, '') : { outcome, reasons: [] }
    return { verdict: { ...conclusion, anomalies: [] } } as unknown as RunResult
  }
  const { signal } = new AbortController()
  return (await runCase(finding, { run, backlog: () => 1 }, signal)).verdict.outcome
}

test('a finding whose own seed has no verdict takes that of another seed', async () => {
  expect(await conclude({ 5: 'valid' })).toBe('valid')
})

test('a violation with any seed outweighs the valid ones', async () => {
  expect(await conclude({ 5: 'valid', 40: 'violation' })).toBe('violation')
})

test('a finding stays unknown if no seed has a verdict', async () => {
  expect(await conclude({})).toBe('unknown')
})

test('valid seeds do not make up for one with which a node crashed or spun', async () => {
  expect(await conclude({ 1: 'abandoned', 5: 'valid' })).toBe('unknown')
  expect(await conclude({ 1: 'valid', 5: 'abandoned' })).toBe('unknown')
})
