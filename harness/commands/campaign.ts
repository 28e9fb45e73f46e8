/** `hunt --all`: opens the campaign that groups violations by cause, and describes them. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import chalk from 'chalk'
import { getCampaignsFolder } from '../../results/campaign.ts'
import { formatReplayCommand } from '../../results/replay-command.ts'
import { pluralize } from '../../results/report/text.ts'
import { files, HUNTS_MARK, withFileError, writeAtomically } from '../../results/store.ts'
import { listUserFiles, readInputs } from '../executor/queue/inputs.ts'
import { Campaign } from '../search/campaign/campaign.ts'
import { createCampaignRecord, describeConfiguration } from '../search/campaign/record.ts'
import type { OpenedHunt } from './open-hunt.ts'

/** @throws StoreError */
export const openCampaign = (opened: OpenedHunt, name: string, warn: (line: string) => void): Campaign => {
  const { hunt, store, queue } = opened
  const folder = join(getCampaignsFolder(store), name)
  const record = createCampaignRecord(name, describeConfiguration(hunt, readInputs(listUserFiles(hunt))))
  withFileError(folder, 'cannot be made', () => mkdirSync(folder, { recursive: true }))
  writeAtomically(folder, HUNTS_MARK, '')
  if (queue) record.queue = queue.shownAddress
  return new Campaign({ ...opened, record, folder, listWorkers: queue && (() => queue.listWorkers()), warn })
}

export const describeCauses = ({ findings }: Campaign): readonly string[] =>
  [...findings].flatMap(([{ id, anomalies, faults, count, plan }, { folder, savedTo }]) => [
    `${chalk.red(id)}  ${anomalies.join(', ')} with ${faults.join(', ') || 'no fault'}, found by ${pluralize(count, 'run')}`,
    `  ${plan.violates.summary}`,
    `  report: ${join(folder, files.report)}`,
    `  repeat: ${formatReplayCommand(savedTo ?? folder)}`,
  ])
