import { expect, test } from 'vitest'
import type { CampaignFinding } from '../../../results/campaign.ts'
import { loadCatalog } from '../../base/catalog.ts'
import type { Finding } from '../minimize/finding.ts'
import type { Violation } from '../minimize/violation.ts'
import { FindingTracker } from './findings.ts'

const catalog = await loadCatalog()
const open = (all: CampaignFinding[] = []) => new FindingTracker(all, catalog, () => {})

/** A stub for both a violation and its minimized run, with only the fields that grouping reads. */
const showing = (type: string, ...faults: readonly string[]) =>
  ({
    run: { id: faults.join(), schedule: { episodes: faults.map((fault) => ({ fault })) } },
    anomaly: { type },
    verdict: { anomalies: [{ type }] },
    plan: { violates: { summary: type } },
  }) as unknown as Finding & Violation

/** Repeats findings until none needs another repetition. @returns the number of runs */
const repeatAll = async (findings: FindingTracker, play: (nth: number) => boolean | undefined) => {
  for (let runs = 0; ; runs++) {
    const finding = findings.chooseRepeat(new Set())
    if (finding === undefined) return runs
    await findings.repeat(finding, async () => play(runs + 1))
  }
}

/** Simulates an earlier session with one finding that reproduced in 10 of 30 repetitions. */
const measure = async (): Promise<CampaignFinding[]> => {
  const findings = open()
  findings.add(showing('lost', 'kill'), [])
  await repeatAll(findings, (nth) => nth % 3 === 0)
  return findings.all
}

test('the same anomaly with the same kinds of faults is one finding', () => {
  const findings = open()
  const first = findings.add(showing('stale-read', 'partition'), [])
  expect(findings.findCause(showing('stale-read', 'kill', 'disk-slow'))).toBe(first)
  expect(findings.findCause(showing('lost', 'partition'))).toBeUndefined()
  expect(findings.findCause(showing('stale-read', 'clock-jump'))).toBeUndefined()
  expect(findings.add(showing('stale-read', 'clock-jump'), []).id).toBe('F2')
})

test('a finding that never reproduced in repetitions is closed as gone, not as fixed', async () => {
  const earlier = open()
  earlier.add(showing('lost', 'kill'), [])
  const findings = open(earlier.all)
  await repeatAll(findings, () => false)
  expect(findings.all).toMatchObject([{ state: 'gone', says: expect.not.stringContaining('%') }])
})

test('a run that needs fewer kinds of faults replaces the earlier run of its finding', () => {
  const findings = open()
  findings.add(showing('lost', 'clock-jump', 'kill'), [])
  findings.add(showing('lost', 'kill'), [])
  expect(findings.all).toMatchObject([{ id: 'F1', faults: ['kill'] }])
})

test('a later session closes a finding that no longer occurs, and reopens it when it does', async () => {
  const findings = open(await measure())
  expect(await repeatAll(findings, () => false)).toBe(15)
  expect(findings.all[0]!.says).toBe('not seen in 15 runs where 1 in 3 used to fail: fixed with 99 % confidence')
  const later = open(findings.all)
  expect(later.findCause(showing('lost', 'kill'))).toBeUndefined()
  const again = later.add(showing('lost', 'kill'), [])
  expect(again.history.map(({ event }) => event)).toEqual(['found', 'fixed', 'reopened'])
})

test('a finding stays open if it reproduces once, or if its runs have no verdict', async () => {
  const seen = open(await measure())
  expect(await repeatAll(seen, (nth) => nth === 14)).toBe(14)
  const broken = open(await measure())
  await repeatAll(broken, () => undefined)
  expect([...seen.all, ...broken.all].map(({ state }) => state)).toEqual(['open', 'open'])
})

test('a finding stays open while one of its failing seeds is still being run again', async () => {
  const findings = open(await measure())
  const [finding] = findings.all as [CampaignFinding]
  await findings.awaitRuns(finding, async () => {
    for (let runs = 0; runs < 20; runs++) await findings.repeat(finding, async () => false)
    expect(finding.state).toBe('open')
  })
  expect(finding.state).toBe('fixed')
})

test.each([
  ['never', Infinity, 100],
  ['in 1 of 80 runs', 80, 500],
])('the rate of a finding that comes back %s is measured within bounds', async (_, every, runs) => {
  const findings = open()
  findings.add(showing('lost', 'kill'), [])
  expect(await repeatAll(findings, (nth) => nth % every === 0)).toBe(runs)
})
