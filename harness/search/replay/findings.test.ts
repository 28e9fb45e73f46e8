/**
 * Regression tests for the simulated findings under corpus/findings/. The plan of a seeded bug must still reproduce it,
 * and must pass on the correct build. A bug that was found in the correct build must stay fixed. If a plan no longer
 * reproduces its bug, `node scripts/measure/findings.mjs --again SYSTEM:BUG` hunts for a new one. If only its
 * history has changed, `npx vitest run harness/search/replay/findings.test.ts -u` records that again.
 */
import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../../checkers/core/checker.ts'
import { listAnomalies } from '../../../checkers/testing/verdicts.ts'
import { findingFiles, listFindings } from '../../../results/contracts/finding.ts'
import { readHistory } from '../../../results/formats/read.ts'
import { files, HistoryLog } from '../../../results/store.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { loadCatalog, requirePlugIn } from '../../base/catalog.ts'
import { planWorkload } from '../../judge/plan-workload.ts'
import { planRun } from '../../run/plan.ts'
import { findingToRequest, readFinding } from '../../run/request.ts'
import { runInMemory } from '../../run/simulate.ts'
import { hasSeededBug } from '../minimize/finding.ts'

/** A bug that was fixed must show with none of this many seeds, starting with the plan's own. */
const SEEDS = 48

const root = join(import.meta.dirname, '../../../corpus/findings')
const scratch = createTestFolder()
const catalog = await loadCatalog()
/** Skips findings of systems that run only in containers, because the simulation cannot replay them. */
const folders = listFindings(root).filter(
  (folder) => catalog.systems.get(basename(dirname(folder)))?.program !== undefined,
)

test('every seeded bug of a simulated system has a finding', () => {
  const seeded = [...catalog.systems].flatMap(([name, { program, options }]) =>
    program === undefined || options.bug?.type !== 'choice'
      ? []
      : options.bug.choices.filter((bug) => bug !== 'none').map((bug) => `${name}/${bug}`),
  )
  expect(seeded.length).toBeGreaterThan(80)
  const names = folders.map((folder) => folder.slice(root.length + 1))
  expect(seeded.filter((name) => !names.includes(name))).toEqual([])
})

describe.each(folders.map((folder) => folder.slice(root.length + 1)))('%s', (name) => {
  const folder = join(root, name)
  const plan = readFinding(join(folder, findingFiles.plan))!
  const request = { ...findingToRequest(plan, catalog), backend: 'sim' } as const
  const simulate = (nth: number, options = {}) => {
    const asked = { ...request, seed: plan.seed + nth, options: { ...request.options, ...options } }
    return runInMemory(planRun(asked, catalog), catalog)
  }

  test('the recorded history still shows the same anomaly', () => {
    const run = planRun(request, catalog)
    const { checkers } = planWorkload(run, requirePlugIn('workload', catalog.workloads, plan.workload))
    const { history } = readHistory(join(folder, files.history))
    const verdict = checkers[plan.violates.checker]!(history, unlimited)
    expect(listAnomalies(verdict)).toContainEqual(
      expect.objectContaining({ type: plan.violates.anomaly, summary: plan.violates.summary }),
    )
  })

  // A finding without a seeded bug records a real bug that has since been fixed.
  if (hasSeededBug(plan))
    test('the plan reproduces exactly the recorded history and anomaly types', async () => {
      const { anomaly, others = [] } = plan.violates
      const { verdict, history } = await simulate(0)
      expect(new Set(verdict.anomalies.map(({ type }) => type))).toEqual(new Set([anomaly, ...others]))
      const replayed = join(scratch, name.replace('/', '-'))
      const log = new HistoryLog(replayed)
      for (const event of history) log.append(event)
      log.close()
      await expect(readFileSync(replayed, 'utf8')).toMatchFileSnapshot(join(folder, files.history))
    })

  test('the correct build is valid', async () => {
    const options = hasSeededBug(plan) ? { bug: 'none' } : {}
    for (let nth = 0; nth < (hasSeededBug(plan) ? 1 : SEEDS); nth++)
      expect((await simulate(nth, options)).verdict).toMatchObject({ anomalies: [], reasons: [] })
  })
})
