/** What the console, the page, JSON and CI say while a violation of a branch is not confirmed. */
import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { listHuntIds, readHuntPage } from '../../results/contracts/hunt-page.ts'
import type { Reason } from '../../results/contracts/outcome.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { failedResult } from '../executor/executor.ts'
import type { Job } from '../executor/job.ts'
import { createChooser } from '../search/hunt/strategies.ts'
import { Coverage, coverageToJson, describeCounts } from '../search/loop/coverage.ts'
import { runHunt } from '../search/loop/hunt.ts'
import { HuntStatus } from '../search/loop/status.ts'
import { hunt, openWorker, target } from '../search/testing/worker.ts'
import { recordHunt } from './ci/hunt-case.ts'
import { describeHuntReport, type HuntReport } from './hunt.ts'
import { type HuntPageOptions, HuntPageWriter } from './hunt-page.ts'

/** @param failure what ends the run from the start. Without one, it confirms the violation */
const play = async (failure?: Reason['code']) => {
  const worker = openWorker({ requests: ['WRITE'], repeats: { 'partition undefined': 'charged twice' } })
  const [store, coverage, stopper] = [createTestFolder(), new Coverage(), new AbortController()]
  const chooser = createChooser(hunt, { nextSeed: 1 }, target.catalog)
  const limits = { budgetMs: Infinity, maxRuns: 2, level: undefined, isBudgetOpen: false }
  const shared = { ...limits, hunt, store, command: '', coverage, chooser, catalog: target.catalog, warn: expect.fail }
  using writer = new HuntPageWriter(shared as unknown as HuntPageOptions)
  const readPage = () => readHuntPage(store, listHuntIds(store)[0]!)
  const lines: string[] = []
  let meanwhile: readonly string[] = []
  const run = async (job: Job) => {
    if (job.kind === 'search') {
      await writer.refresh()
      const status = new HuntStatus({ ...shared, jobs: 1 }).describe()
      meanwhile = [lines.join(), describeCounts(coverage), status, readPage().headline, readPage().totals]
      if (failure === 'interrupted') stopper.abort()
      if (failure) return failedResult(job, { code: failure, message: failure })
    }
    const { activity, verdict, ...result } = await worker.executor.run(job, worker.signal)
    return { ...result, activity: { ...activity!, together: {}, situations: [] }, verdict: { ...verdict, notes: [] } }
  }
  const running = { executor: { backlog: () => 1, run }, signal: stopper.signal, backend: hunt.backend }
  const hunted = await runHunt({ ...shared, ...running, printLine: (line) => void lines.push(line) })
  await writer.finish({ ...hunted, minimized: undefined })
  return { report: { ...hunted, hunt } as HuntReport, meanwhile, page: readPage() }
}

test('a suspected violation is shown before its confirmation, and leaves the counts once it is confirmed', async () => {
  const { report, meanwhile } = await play()
  expect(meanwhile).toEqual(Array(5).fill(expect.stringContaining('suspected violation')))
  expect(meanwhile.join()).not.toContain('no violation')
  expect(describeCounts(report.coverage)).toMatch(/1 valid, 1 violation, 0 unknown/)
  expect(coverageToJson(report.coverage)).toMatchObject({ suspected: [] })
})

test.each([
  ['interrupted', 'interrupted'],
  ['not-run', 'unknown'],
  ['vacuous', 'unknown'],
] as const)('if the run from the start ends as %s, every report keeps the suspicion', async (failure, outcome) => {
  const { report, page } = await play(failure)
  const record = recordHunt({ system: 'dbos', parameters: {}, options: {} }, report)
  expect(report.summary.outcome).toBe(outcome)
  for (const text of [describeHuntReport(report), JSON.stringify(page), record.says]) {
    expect(text).toContain('suspected violation with seed 1: charged twice')
    expect(text).not.toContain('no violation')
  }
  expect([describeHuntReport(report), page.headline]).toEqual(Array(2).fill(expect.stringMatching(/^\S*1 suspected/)))
  expect(coverageToJson(report.coverage)).toMatchObject({ suspected: [{ replay: record.command }] })
  expect(existsSync(record.command.split(' ').at(-1)!)).toBe(true)
})
