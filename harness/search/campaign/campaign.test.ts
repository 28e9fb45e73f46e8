import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { CAMPAIGN_FILE, type CampaignRecord, readCampaign } from '../../../results/campaign.ts'
import { findingSpec } from '../../../results/finding.ts'
import type { RunRecord } from '../../../results/run.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { loadCatalog } from '../../base/catalog.ts'
import type { RunResult } from '../../executor/executor.ts'
import { abilities } from '../../plugin/capabilities/abilities.ts'
import { drawRun, type Hunt } from '../hunt/draw.ts'
import { createChooser } from '../hunt/strategies.ts'
import { type Finding, makeFinding } from '../minimize/finding.ts'
import { Campaign } from './campaign.ts'
import { openCampaignRecord } from './record.ts'

const catalog = await loadCatalog()
const etcd: Hunt = {
  system: 'etcd',
  backend: 'docker',
  options: {},
  timeLimitS: 20,
  abilities: Object.keys(abilities),
}

let folder: string
beforeEach(() => {
  folder = createTestFolder()
})

const FAILOVER_S = 5

const hasPause = ({ faults }: RunRecord): boolean => faults.includes('pause')

/** A stub of a result, with only the fields that a campaign reads. */
const makeResult = (run: RunRecord, isViolation: boolean) =>
  ({
    run,
    verdict: {
      outcome: isViolation ? 'violation' : 'valid',
      reasons: [],
      anomalies: isViolation ? [{ checker: 'linearizable', type: 'stale-read', summary: '' }] : [],
    },
    activity: {
      operations: 9,
      faults: {},
      effectiveEpisodes: [...run.schedule.episodes.keys()],
      situations: ['kill+pause: fail', 'kill: fail'],
      failoversS: [FAILOVER_S],
    },
    executed: {},
    tookMs: 1,
  }) as unknown as RunResult

/** Runs one session of the campaign in `folder`, without containers. Returns the runs that the executor got. */
const runSession = async (
  maxRuns: number,
  { hunt = etcd, violates = (_: RunRecord): boolean => false, warn = (_: string): void => {} } = {},
): Promise<RunRecord[]> => {
  const runs: RunRecord[] = []
  const record = openCampaignRecord(folder, 'etcd', {}, warn)
  await new Campaign({
    record,
    folder,
    hunt,
    backend: hunt.backend,
    catalog,
    executor: {
      backlog: () => 1,
      run: async ({ spec }) => {
        const run = spec as RunRecord
        runs.push(run)
        return makeResult(run, violates(run))
      },
    },
    minimize: async ({ run, anomaly, result: { verdict } }) =>
      ({ run, verdict, plan: makeFinding(run, anomaly, verdict) }) as Finding,
    maxRuns,
    budgetMs: Infinity,
    shrinkMs: 1,
    printLine: () => {},
    warn,
    signal: new AbortController().signal,
  }).run(createChooser(hunt, record, catalog, { isTimeLimitOpen: true }))
  return runs
}

const editRecord = (edit: (record: CampaignRecord) => void): void => {
  const path = join(folder, CAMPAIGN_FILE)
  const record = JSON.parse(readFileSync(path, 'utf8'))
  edit(record)
  writeFileSync(path, JSON.stringify(record))
}

const toSpec = (run: RunRecord) => findingSpec.parse(run)

test('a campaign of etcd plays the runs of a hunt', async () => {
  const runs = await runSession(12)
  const chooser = createChooser(etcd, { nextSeed: 1 }, catalog, { isTimeLimitOpen: true })
  for (const run of runs) {
    const hunted = chooser.next()
    expect(toSpec(run)).toEqual(toSpec(hunted.run))
    await hunted.learn!(makeResult(hunted.run, false))
  }
  expect(readCampaign(folder)!.situations).toEqual(['kill: fail', 'pause: fail'])
})

test('sessions of one run each get the workloads and sizes of one long session, and other faults each time', async () => {
  const short: RunRecord[] = []
  for (let session = 0; session < 6; session++) short.push(...(await runSession(1)))
  expect(new Set(short.map(({ faults }) => `${faults}`)).size).toBe(short.length)
  rmSync(join(folder, CAMPAIGN_FILE))
  const summarize = ({ seed, workload, nodes }: RunRecord) => ({ seed, workload, nodes })
  expect(short.map(summarize)).toEqual((await runSession(6)).map(summarize))
})

test('a session first retries a run that failed, with its own command-line options', async () => {
  const hunt = { ...etcd, options: { 'compaction-batch': '7' } }
  const failed = (await runSession(4, { hunt, violates: hasPause })).find(hasPause)!
  const [retried] = await runSession(0)
  const options = { ...failed.options, 'compaction-batch': '1000' }
  expect(toSpec(retried!)).toEqual({ ...toSpec(failed), options })
})

test('the repetitions of a finding load the plug-ins of the campaign, whose checker may have found it', async () => {
  const hunt = { ...etcd, plugIns: ['own-checker.ts'] }
  const runs = await runSession(4, { hunt, violates: hasPause })
  expect(runs.length).toBeGreaterThan(4)
  for (const { plugIns } of runs) expect(plugIns).toEqual(hunt.plugIns)
})

test('a record cannot make a retry run an image, a plug-in or statements', async () => {
  await runSession(4, { violates: hasPause })
  editRecord(({ findings: [finding] }) => {
    const plan = finding!.failedRuns[0]!
    finding!.seeds = [101, 102]
    finding!.failedRuns = [
      { ...plan, seed: 101, image: 'evil', plugIns: ['evil.ts'], userSystem: 'evil.ts' },
      { ...plan, seed: 102, workload: 'commands' },
    ]
  })
  const warnings: string[] = []
  const runs = await runSession(0, { warn: (line) => void warnings.push(line) })
  expect(runs[0]!.seed).toBe(101)
  expect(JSON.stringify(runs)).not.toMatch(/evil|"commands"/)
  expect(warnings).toEqual([expect.stringMatching(/^F1: seed 102 .* names code that you have not/)])
})

test('a record with traits and without plans opens, and its seeds are retried', async () => {
  await runSession(4, { violates: hasPause })
  editRecord((record) => {
    Object.assign(record, { guide: undefined, traits: { '3 nodes': { runs: 3, gain: 1 } } })
    Object.assign(record.findings[0]!, { seeds: [77], failedRuns: undefined })
  })
  const [retried] = await runSession(1)
  expect(toSpec(retried!)).toEqual(toSpec(drawRun(etcd, 77, catalog)))
})
