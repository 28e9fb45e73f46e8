/** Cases on threads of their own: a finding is looked for under the seeds that follow its own, and the end is heard. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { runSpec } from '../../results/run-spec.ts'
import { makeReplayRequest } from '../run/request.ts'
import type { CaseJob } from './play.ts'

// Compiled, as workers are.
const load = async (file: string): Promise<unknown> =>
  import(join(import.meta.dirname, '../../dist/harness', file))
const { loadCatalog } = (await load('catalog.js')) as typeof import('../catalog.ts')
const { loadFinding, replayFinding, showsFinding } = (await load(
  'hunt/replay.js',
)) as typeof import('../hunt/replay.ts')
const { CasePool } = (await load('ci/case-pool.js')) as typeof import('./case-pool.ts')

const store = mkdtempSync(join(tmpdir(), 'schism-play-'))
afterAll(() => rmSync(store, { recursive: true }))

const played = async (job: Pick<CaseJob, 'given' | 'request' | 'finding'>, signal: AbortSignal) => {
  const players = new CasePool(signal, 1)
  const budget = { budgetMs: 60_000, memoryBytes: 1e9 }
  const answer = await players.play({ ...job, name: 'a', cluster: 'sim', store, budget })
  await players.end()
  if (answer.kind !== 'played') throw new Error(answer.message)
  return answer
}

test('a finding runs with the first seed that reproduces it, starting with its own', async () => {
  const catalog = await loadCatalog()
  const stored = loadFinding(join(import.meta.dirname, '../../corpus/findings/dynamo/DY1'))
  const shown: boolean[] = []
  for await (const trial of replayFinding(stored, catalog, 24))
    shown.push(showsFinding(trial, stored.plan))
  const first = shown.findIndex((is, at) => !is && shown.includes(true, at))
  expect(first).toBeGreaterThan(0)
  const plan = { ...stored.plan, seed: stored.plan.seed + first }
  const { run, verdict } = await played(
    {
      given: plan.system,
      request: makeReplayRequest(stored, catalog),
      finding: { ...stored, plan },
    },
    new AbortController().signal,
  )
  expect(run.seed).toBe(stored.plan.seed + shown.indexOf(true, first))
  expect(verdict.outcome).toBe('violation')
})

test('a case that starts after the stop request ends at once', async () => {
  const request = {
    ...runSpec.parse({ seed: 1 }),
    system: 'raft',
    seed: 1,
    faults: [],
    timeLimitS: 3600,
    options: {},
  }
  const { verdict } = await played({ given: 'raft', request }, AbortSignal.abort())
  expect(verdict.outcome).toBe('interrupted')
})
