/** Prepares the records of campaigns for the page. */
import {
  type CampaignRecord,
  listCampaignFolders,
  readCampaign,
} from '../../../results/campaign.ts'
import { catchMessages } from '../../base/errors.ts'
import { countRuns, isCampaignRunning } from '../../search/campaign/record.ts'

export interface CampaignOverview
  extends Omit<CampaignRecord, 'traits' | 'situations' | 'findings'> {
  readonly runs: number
  readonly situations: number
  /** The run traits (such as a workload or a pair of faults) that found the most per run, best first. */
  readonly favoured: readonly { readonly trait: string; readonly runs: number }[]
  readonly findings: readonly (Omit<CampaignRecord['findings'][0], 'plan'> & {
    readonly summary: string
  })[]
}

export interface CampaignsResponse {
  /** Most recently active first. */
  readonly campaigns: readonly CampaignOverview[]
  /** Errors for records that could not be read. */
  readonly problems: readonly string[]
  readonly hasDashboard: boolean
}

const FAVOURED = 8
/** A trait is listed only after this many runs, because with fewer it may just have been lucky. */
const MIN_RUNS = 5

const showCampaign = (record: CampaignRecord): CampaignOverview => {
  const { traits, situations, findings, ...rest } = record
  const isRunning = isCampaignRunning(record)
  return {
    ...rest,
    isRunning,
    runs: countRuns(record),
    situations: situations.length,
    ...(!isRunning && { trying: [], workers: [] }),
    favoured: Object.entries(traits)
      .filter(([, { runs, gain }]) => runs >= MIN_RUNS && gain > 0)
      .sort(([, a], [, b]) => b.gain / b.runs - a.gain / a.runs)
      .slice(0, FAVOURED)
      .map(([trait, { runs }]) => ({ trait, runs })),
    findings: findings.map(({ plan, ...one }) => ({ ...one, summary: plan.violates.summary })),
  }
}

export const listCampaignOverviews = (store: string): Omit<CampaignsResponse, 'hasDashboard'> => {
  const campaigns: CampaignOverview[] = []
  const problems = listCampaignFolders(store).flatMap((folder) =>
    catchMessages(() => {
      const record = readCampaign(folder)
      if (record !== undefined) campaigns.push(showCampaign(record))
    }),
  )
  // Give all running campaigns the same sort key, so that their order does not change whenever one of them saves.
  const timeOf = ({ isRunning, updatedAt }: CampaignOverview): string =>
    isRunning ? 'now' : updatedAt
  return { campaigns: campaigns.sort((a, b) => timeOf(b).localeCompare(timeOf(a))), problems }
}
