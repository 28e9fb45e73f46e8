/** Prepares the records of campaigns for the page. */
import { type CampaignRecord, listCampaignFolders, readCampaign } from '../../../results/campaign.ts'
import { collectErrorMessages } from '../../base/errors.ts'
import { countRuns, isCampaignRunning } from '../../search/campaign/record.ts'

export interface CampaignOverview extends Omit<CampaignRecord, 'situations' | 'findings'> {
  readonly runs: number
  readonly situations: number
  readonly findings: readonly (Omit<CampaignRecord['findings'][0], 'plan'> & {
    readonly summary: string
  })[]
}

export interface CampaignsResponse {
  /** Most recently active first. */
  readonly campaigns: readonly CampaignOverview[]
  /** Errors for records that could not be read. */
  readonly problems: readonly string[]
}

const showCampaign = (record: CampaignRecord): CampaignOverview => {
  const { situations, findings, ...rest } = record
  const isRunning = isCampaignRunning(record)
  return {
    ...rest,
    isRunning,
    runs: countRuns(record),
    situations: situations.length,
    ...(!isRunning && { trying: [], workers: [] }),
    findings: findings.map(({ plan, ...one }) => ({
      ...one,
      summary: plan.violates.summary,
    })),
  }
}

export const listCampaignOverviews = (store: string): CampaignsResponse => {
  const campaigns: CampaignOverview[] = []
  const problems = listCampaignFolders(store).flatMap((folder) =>
    collectErrorMessages(() => {
      const record = readCampaign(folder)
      if (record !== undefined) campaigns.push(showCampaign(record))
    }),
  )
  // Give all running campaigns the same sort key, so that their order does not change whenever one of them saves.
  const timeOf = ({ isRunning, updatedAt }: CampaignOverview): string => (isRunning ? 'now' : updatedAt)
  return { campaigns: campaigns.sort((a, b) => timeOf(b).localeCompare(timeOf(a))), problems }
}
