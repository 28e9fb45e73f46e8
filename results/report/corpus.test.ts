import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { readHistory } from '../formats/read.ts'
import { readRun } from '../read-run.ts'
import { describeSystem } from './findings.ts'
import { buildProof } from './proof.ts'
import { pageData } from './render/page-data.ts'
import { readRunEvents } from './run-events.ts'
import { recordedRun } from './testing/recorded-runs.ts'

const root = join(import.meta.dirname, '../../corpus/findings')
const findings = readdirSync(root, { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('run.json'))
  .map((path) => join(root, dirname(path)))
  .filter((folder) => existsSync(join(folder, 'verdict.json')))
  .map((folder) => {
    const input = {
      run: readRun(folder),
      verdict: JSON.parse(readFileSync(join(folder, 'verdict.json'), 'utf8')),
      history: readHistory(join(folder, 'history.jsonl')).history,
    }
    return { ...input, folder, page: pageData(input) }
  })

test('the legend counts as many lost elements as the headline', () => {
  const losses = findings.filter(({ page }) => page.fates && / lost \d/.test(page.headline.sentence))
  expect(losses.length).toBeGreaterThan(5)
  for (const { page, folder } of losses)
    expect(page.headline.sentence, folder).toContain(` lost ${page.fates!.totals.lost} `)
})

test('a headline fits two lines, and no placeholder appears as a version', () => {
  for (const { page, run } of findings) {
    expect(page.headline.sentence).toMatch(/^.{20,160}$/)
    expect(describeSystem(run)).toBe(run.system)
  }
})

test('every lane of a drawing names its node, and no fault is listed twice', () => {
  for (const { page, folder } of findings) {
    for (const lane of page.proofs.flatMap(({ drawing }) => drawing?.lanes ?? []))
      expect(lane, folder).toMatch(/^\S+, process \d+$/)
    const texts = page.proofs.flatMap(({ context }) => context.texts)
    expect(texts, folder).toEqual([...new Set(texts)])
  }
})

test('a truncated proof keeps the contradicting operation', () => {
  for (const { history, verdict, folder } of findings) {
    const [anomaly] = verdict.anomalies
    if (anomaly === undefined || anomaly.ops.length === 0) continue
    const [stuck] = anomaly.ops
    const { operations } = buildProof(history, anomaly, readRunEvents(history), {
      limit: 1,
      width: 40,
      stuck,
    })
    expect(
      operations.map(({ index }) => index),
      folder,
    ).toEqual([stuck])
  }
})

test('the story of a Redis Sentinel loss has the failover, and the old primary becoming a replica', async () => {
  const { story } = pageData(await recordedRun('redis-sentinel-set'))
  expect(story!.rows.length).toBeLessThanOrEqual(20)
  expect(story!.rows.map(({ text }) => text).join()).toMatch(
    /partition #1 on r1.*add 218.*r1 and r3 now claim to lead.*turning into a replica.*Flushing old data.*read without 218/,
  )
})
