/** `hunt --all`: describes the causes of the violations. */
import { join } from 'node:path'
import chalk from 'chalk'
import { formatReplayCommand, shortenPath } from '../../results/replay-command.ts'
import { pluralize } from '../../results/report/text.ts'
import { files } from '../../results/store.ts'
import type { Campaign } from '../search/campaign/campaign.ts'

export const describeCauses = ({ findings }: Campaign): readonly string[] =>
  [...findings].flatMap(([{ id, anomalies, faults, count, plan }, { folder, savedTo }]) => [
    `${chalk.red(id)}  ${anomalies.join(', ')} with ${faults.join(', ') || 'no fault'}, found by ${pluralize(count, 'run')}`,
    `  ${plan.violates.summary}`,
    `  report: ${shortenPath(join(folder, files.report))}`,
    `  repeat: ${formatReplayCommand(savedTo ?? folder)}`,
  ])
