/**
 * The record of a campaign, `results/runs/campaigns/NAME/campaign.json`. The campaign rewrites it every second,
 * `schism serve` shows it, and the next `schism hunt --all` of that name continues from it.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import { resolveBackendAlias } from './aliases.ts'
import { findingPlan, listSubfolders } from './finding.ts'
import { refuseDeepNesting } from './formats/rounded-numbers.ts'
import { readRegularFile } from './regular-file.ts'
import { StoreError, storeFolders, withFileError } from './store.ts'

const count = z.int().nonnegative()

const share = z
  .object({ violations: count, runs: count })
  .refine(({ violations, runs }) => violations <= runs, 'expected at most as many violations as runs')

export const workerState = z.object({
  id: z.string(),
  name: z.string(),
  schism: z.string().describe('version, with a digest of the code'),
  runs: count.describe('runs that it has finished, for all commands'),
  running: z.array(z.string()),
  trouble: z.string().exactOptional().describe('why it takes no runs'),
})
export type WorkerState = z.infer<typeof workerState>

const finding = z.object({
  id: z.string(),
  state: z.enum(['open', 'fixed', 'gone']).describe('gone: no longer seen, but too rare for a test'),
  anomalies: z.array(z.string()).describe('anomalies of the minimized run'),
  faults: z.array(z.string()).describe('faults of the minimized run'),
  count: count.describe('runs with new seeds that showed it'),
  seeds: z.array(count).describe('the last of these seeds'),
  failedRuns: z
    .array(findingPlan)
    .default([])
    .describe('the runs of these seeds, without the options of the command line'),
  run: z.string().describe('id of the minimized run in the store'),
  plan: findingPlan,
  givenOptions: z.array(z.string()).describe('options of the plan that came from the command line'),
  repeats: share.describe('repetitions of the minimized run, while it still showed the anomaly'),
  says: z.string().describe('how often it occurs, or why it counts as fixed'),
  history: z.array(
    z.object({
      at: z.string(),
      event: z.enum(['found', 'simplified', 'seen', 'fixed', 'gone', 'reopened']),
      says: z.string(),
    }),
  ),
})
export type CampaignFinding = z.infer<typeof finding>

/** How many failover times the guide remembers. Older ones may come from another configuration. */
export const GUIDE_MEMORY_LENGTH = 100
/** No run lasts this long, s. Much larger numbers would overflow in the times of a schedule. */
const MAX_FAILOVER_S = 1e9

const guideMemory = z.object({
  tried: z.record(z.string(), count).default({}).describe('how often each workload, option and round has been tried'),
  passes: z.record(z.string(), z.number()).default({}).describe('strategy → its work, divided by its share'),
  failoversS: z.array(z.number().max(MAX_FAILOVER_S)).max(GUIDE_MEMORY_LENGTH).describe('the last failover times'),
})

export const campaignRecord = z.object({
  version: z.literal(1),
  name: z.string(),
  configuration: z
    .preprocess(resolveBackendAlias, z.record(z.string(), z.string()))
    .describe('what determines its runs'),
  updatedAt: z.string(),
  isRunning: z.boolean(),
  tookMs: count.describe('of all sessions together'),
  nextSeed: count,
  guide: guideMemory.exactOptional().describe('where the choice of runs continues; absent in the simulation'),
  outcomes: z.object({ valid: count, violation: count, unknown: count, error: count }),
  repeats: count.describe('further runs that repeated a finding or its seeds'),
  runsAnHour: z.number().describe('during the last minutes'),
  situations: z.array(z.string()).describe('combinations of a fault and a message type or outcome'),
  timeline: z.array(z.object({ s: z.number(), runs: count, situations: count, findings: count })),
  trying: z.array(z.string()).describe('the runs in progress'),
  queue: z.string().exactOptional().describe('address, without the password'),
  workers: z.array(workerState),
  findings: z.array(finding),
})
export type CampaignRecord = z.infer<typeof campaignRecord>

export const CAMPAIGN_FILE = 'campaign.json'

/** The folder of all campaigns, inside the folder of all runs. */
export const getCampaignsFolder = (store: string): string => join(store, storeFolders.campaigns)

/** Reads a folder's `campaign.json`; undefined if there is none. @throws StoreError if the file is damaged */
export const readCampaign = (folder: string): CampaignRecord | undefined => {
  const path = join(folder, CAMPAIGN_FILE)
  if (!existsSync(path)) return undefined
  const result = campaignRecord.safeParse(
    withFileError(path, 'cannot be read', () => refuseDeepNesting(JSON.parse(readRegularFile(path).toString()))),
  )
  if (result.success) return result.data
  const { path: place, message } = result.error.issues[0]!
  throw new StoreError(`${path}: ${place.join('.')}: ${message}; remove the file to start again`)
}

export const listCampaignFolders = (store: string): readonly string[] =>
  listSubfolders(getCampaignsFolder(store)).map((name) => join(getCampaignsFolder(store), name))
