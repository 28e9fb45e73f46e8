/** Prepares the records of campaigns for the page. */
import { type CampaignRecord, listCampaignFolders, readCampaign } from '../../results/campaign.ts'
import { countRuns, isLive } from '../campaign/record.ts'
import { catchMessages } from '../errors.ts'

export interface ShownCampaign extends Omit<CampaignRecord, 'traits' | 'situations' | 'findings'> {
  readonly runs: number
  readonly situations: number
  /** The traits with the highest gain per run, best first. */
  readonly favoured: readonly { readonly trait: string; readonly runs: number }[]
  readonly findings: readonly (Omit<CampaignRecord['findings'][0], 'plan'> & {
    readonly summary: string
  })[]
}

export interface CampaignsAnswer {
  /** Most recently active first. */
  readonly campaigns: readonly ShownCampaign[]
  /** Errors for records that could not be read. */
  readonly problems: readonly string[]
  readonly hasDashboard: boolean
}

const FAVOURED = 8
/** A trait with fewer runs may just have been lucky. */
const FEWEST_RUNS = 5

const showCampaign = (record: CampaignRecord): ShownCampaign => {
  const { traits, situations, findings, ...rest } = record
  const isRunning = isLive(record)
  return {
    ...rest,
    isRunning,
    runs: countRuns(record),
    situations: situations.length,
    ...(!isRunning && { trying: [], workers: [] }),
    favoured: Object.entries(traits)
      .filter(([, { runs, gain }]) => runs >= FEWEST_RUNS && gain > 0)
      .sort(([, a], [, b]) => b.gain / b.runs - a.gain / a.runs)
      .slice(0, FAVOURED)
      .map(([trait, { runs }]) => ({ trait, runs })),
    findings: findings.map(({ plan, ...one }) => ({ ...one, summary: plan.violates.summary })),
  }
}

export const showCampaigns = (store: string): Omit<CampaignsAnswer, 'hasDashboard'> => {
  const campaigns: ShownCampaign[] = []
  const problems = listCampaignFolders(store).flatMap((folder) =>
    catchMessages(() => {
      const record = readCampaign(folder)
      if (record !== undefined) campaigns.push(showCampaign(record))
    }),
  )
  // Running campaigns keep their order, although they save at different moments.
  const timeOf = ({ isRunning, updatedAt }: ShownCampaign): string =>
    isRunning ? 'now' : updatedAt
  return { campaigns: campaigns.sort((a, b) => timeOf(b).localeCompare(timeOf(a))), problems }
}
