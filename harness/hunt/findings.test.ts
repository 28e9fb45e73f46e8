/**
 * The regression test of every finding under corpus/findings/: what was found in a build with a known mistake is
 * found again by the same plan and not in the correct build; what was found in a correct build is mended.
 * `node scripts/findings.mjs --again SYSTEM:BUG` hunts anew for one whose plan does not lead there any more.
 */
import { basename, dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../checkers/checker.ts'
import { listFindings } from '../../results/finding.ts'
import { readHistory } from '../../results/formats/read.ts'
import { files } from '../../results/store.ts'
import { find, loadCatalog } from '../catalog.ts'
import { planWorkload } from '../judge/plan-workload.ts'
import { planRun } from '../run/plan.ts'
import { makeReplayRequest } from '../run/request.ts'
import { isSeeded } from './finding.ts'
import { loadFinding, replayFinding, showsFinding } from './replay.ts'

/** Seeds that a plan is played with, its own first. */
const SEEDS = 48

const root = join(import.meta.dirname, '../../corpus/findings')
const catalog = await loadCatalog()
/** Findings in containers have no simulation that could repeat them. */
const folders = listFindings(root).filter(
  (folder) => catalog.systems.get(basename(dirname(folder)))?.program !== undefined,
)

test('every seeded bug has one', () => {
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
  const finding = loadFinding(join(root, name))
  const { plan, folder } = finding

  test('its history still has the same verdict', () => {
    const request = makeReplayRequest(finding, catalog)
    const run = planRun({ ...request, cluster: 'sim' }, catalog)
    const { checkers } = planWorkload(run, find('workload', catalog.workloads, plan.workload))
    const { history } = readHistory(join(folder, files.history))
    const verdict = checkers[plan.violates.checker]!(history, unlimited)
    expect(verdict.valid === false ? verdict.anomalies : []).toContainEqual(
      expect.objectContaining({ type: plan.violates.anomaly, summary: plan.violates.summary }),
    )
  })

  // What the correct build did once it does no more.
  if (isSeeded(plan))
    test('its plan reproduces it', async () => {
      let seeds = 0
      for await (const trial of replayFinding(finding, catalog, SEEDS)) {
        seeds++
        if (showsFinding(trial, plan)) return
      }
      expect.fail(`no ${plan.violates.anomaly} with ${seeds} seeds`)
    })

  test('the correct build is valid', async () => {
    const seeds = isSeeded(plan) ? 4 : SEEDS
    for await (const trial of replayFinding(
      finding,
      catalog,
      seeds,
      isSeeded(plan) ? { bug: 'none' } : {},
    ))
      expect(Object.values(trial.verdicts).filter(({ valid }) => valid !== true)).toEqual([])
  })
})
