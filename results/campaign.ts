/**
 * The record of a campaign, `results/runs/campaigns/NAME/campaign.json`. The campaign rewrites it every second, and
 * `schism serve` shows it.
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
  anomalies: z.array(z.string()).describe('anomalies of the minimized run'),
  faults: z.array(z.string()).describe('faults of the minimized run'),
  count: count.describe('runs that showed it'),
  run: z.string().describe('id of the minimized run in the store'),
  plan: findingPlan,
})
export type CampaignFinding = z.infer<typeof finding>

export const campaignRecord = z.object({
  version: z.literal(1),
  name: z.string(),
  configuration: z
    .preprocess(resolveBackendAlias, z.record(z.string(), z.string()))
    .describe('what determines its runs'),
  updatedAt: z.string(),
  isRunning: z.boolean(),
  tookMs: count,
  outcomes: z.object({ valid: count, violation: count, unknown: count, error: count }),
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
  throw new StoreError(`${path}: ${place.join('.')}: ${message}`)
}

export const listCampaignFolders = (store: string): readonly string[] =>
  listSubfolders(getCampaignsFolder(store)).map((name) => join(getCampaignsFolder(store), name))
