/** `hunt --all`: opens the campaign that remembers the causes of violations between hunts, and describes them. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import chalk from 'chalk'
import { type CampaignRecord, getCampaignsFolder } from '../../results/campaign.ts'
import { formatReplayCommand } from '../../results/replay-command.ts'
import { pluralize } from '../../results/report/text.ts'
import { files, withFileError } from '../../results/store.ts'
import { listUserFiles, readInputs } from '../executor/queue/inputs.ts'
import { Campaign } from '../search/campaign/campaign.ts'
import { countRuns, describeConfiguration, openCampaignRecord } from '../search/campaign/record.ts'
import type { MinimizedFinding } from '../search/minimize/minimize.ts'
import type { OpenedHunt } from './open-hunt.ts'

export interface OpenedCampaign {
  readonly session: Campaign
  readonly record: CampaignRecord
  /** The runs that this session has minimized. */
  readonly minimized: readonly MinimizedFinding[]
  describe(): readonly string[]
}

/** Starts or continues a campaign. @throws UsageError if it still runs, or has tested something else */
export const openCampaign = (opened: OpenedHunt, name: string, warn: (line: string) => void): OpenedCampaign => {
  const { hunt, store, queue } = opened
  const folder = join(getCampaignsFolder(store), name)
  const configuration = describeConfiguration(hunt, readInputs(listUserFiles(hunt)))
  const record = openCampaignRecord(folder, name, configuration, warn)
  withFileError(folder, 'cannot be made', () => mkdirSync(folder, { recursive: true }))
  if (queue) record.queue = queue.shownAddress
  const minimized: MinimizedFinding[] = []
  const minimize: OpenedHunt['minimize'] = async (...request) => {
    minimized.push(await opened.minimize(...request))
    return minimized.at(-1)!
  }
  const listWorkers = queue && (() => queue.listWorkers())
  const session = new Campaign({ ...opened, record, folder, minimize, listWorkers, warn })
  const describe = () => [
    ...describeFindings(record, store),
    session.describeSession(),
    `campaign ${name} has ${pluralize(countRuns(record), 'run')} in all`,
  ]
  return { session, record, minimized, describe }
}

const describeFindings = ({ findings }: CampaignRecord, store: string): readonly string[] =>
  findings.flatMap(({ id, state, anomalies, faults, count, says, plan, run }) => {
    const mark = state === 'open' ? chalk.red('OPEN ') : chalk.green(state.toUpperCase().padEnd(5))
    const cause = `${anomalies.join(', ')} with ${faults.join(', ') || 'no fault'}`
    const headline = `${mark}  ${id}  ${cause}, found by ${pluralize(count, 'run')}: ${says}`
    if (state !== 'open') return [headline]
    const folder = join(store, run)
    return [
      headline,
      `  ${plan.violates.summary}`,
      `  report: ${join(folder, files.report)}`,
      `  repeat: ${formatReplayCommand(folder)}`,
    ]
  })
