import { mkdirSync, readdirSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { INTERRUPTION } from '../../../results/contracts/outcome.ts'
import { sampleRun } from '../../../results/report/sample.test-helper.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { type Executor, failedResult } from '../../executor/executor.ts'
import type { Job } from '../../executor/job.ts'
import { ExecutorCandidateRunner } from './minimize.ts'

const root = createTestFolder()
const catalog = await loadCatalog()

/** Executes one candidate in the store, and then cleans up with `kept` as the smallest run. */
const keep = async (kept: string): Promise<void> => {
  const folder = join(root, 'store/candidate')
  for (const path of [folder, join(root, kept)]) mkdirSync(path, { recursive: true })
  const executor = {
    backlog: () => 1,
    run: async (job: Job) => ({ ...failedResult(job, INTERRUPTION), folder }),
  } as unknown as Executor
  const { signal } = new AbortController()
  const options = { executor, catalog, printLine: () => {}, signal }
  const candidates = new ExecutorCandidateRunner('lost', options)
  await candidates.execute(
    [sampleRun('set').run],
    () => false,
    () => {},
  )
  candidates.removeFoldersExcept(join(root, kept))
}

test('the run that is kept in the store is marked as the latest', async () => {
  await keep('store/first')
  expect(readlinkSync(join(root, 'store/latest'))).toBe('first')
})

test('nothing is written next to a run that is outside the store', async () => {
  await keep('downloads/got')
  expect(readdirSync(join(root, 'downloads'))).toEqual(['got'])
})
