/** `schism campaign`: hunts until the time is over, groups the violations by cause, and continues where it stopped last time. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import chalk from 'chalk'
import { type CampaignRecord, getCampaignsFolder } from '../../results/campaign.ts'
import type { Reason } from '../../results/outcome.ts'
import { formatReplayCommand } from '../../results/replay-command.ts'
import { pluralize } from '../../results/report/text.ts'
import { files, withFileError } from '../../results/store.ts'
import { classifyError } from '../base/classify-error.ts'
import { UsageError } from '../base/errors.ts'
import { withHunt } from '../commands/open-hunt.ts'
import { listUserFiles, readInputs } from '../executor/queue/inputs.ts'
import { Campaign } from '../search/campaign/campaign.ts'
import { countRuns, describeConfiguration, openCampaignRecord } from '../search/campaign/record.ts'
import { defineCommand, printJson, warn } from './command.ts'
import { createContext } from './execution.ts'
import { huntOptions, huntParameters, parseHuntRequest } from './hunt-options.ts'
import { resolveStore } from './shared-options.ts'
import { systemArgument } from './system-options.ts'

export const campaignCommand = defineCommand({
  positional: systemArgument,
  parameters: { ...huntParameters, seed: 'the next one of the campaign' },
  options: {
    ...huntOptions,
    runs: {
      ...huntOptions.runs,
      min: 0,
      summary: 'number of runs, without the repetitions of findings',
    },
    campaign: {
      type: 'text',
      summary: 'name of the campaign to start or to continue',
      usually: 'that of the system',
      group: 'search',
    },
  },
  common: [
    'budget',
    'campaign',
    'faults',
    'workload',
    'backend',
    'jobs',
    'queue',
    'keep',
    'compose',
    'program',
  ],
  examples: [
    ['campaign raft --bug RA3', 'a minute in the simulation; "schism serve" shows it live'],
    ['campaign raft', 'the same campaign without the bug: it closes its findings'],
    ['campaign etcd --queue redis://queue.internal --budget 8h', 'a night on all workers'],
  ],
  async run(args, signal) {
    if (args.campaign !== undefined && !/^\w[\w.-]*$/.test(args.campaign))
      throw new UsageError(`--campaign ${args.campaign}: expected letters, digits, ., - and _`)
    const context = createContext(args, resolveStore(args), signal)
    return withHunt('campaign', parseHuntRequest(args), context, async (opened) => {
      const { hunt, store, queue } = opened
      const name = args.campaign ?? hunt.system
      const folder = join(getCampaignsFolder(store), name)
      const configuration = describeConfiguration(hunt, readInputs(listUserFiles(hunt)))
      const record = openCampaignRecord(folder, name, configuration, warn)
      withFileError(folder, 'cannot be made', () => mkdirSync(folder, { recursive: true }))
      record.nextSeed = args.parameters.seed ?? record.nextSeed
      if (queue) record.queue = queue.shownAddress
      const listWorkers = queue && (() => queue.listWorkers())
      const campaign = new Campaign({ ...opened, record, folder, listWorkers, warn })
      const failures: Reason[] = []
      // If the campaign fails, its findings so far are still reported.
      await campaign.run().catch((error: unknown) => {
        const { code, message } = classifyError(error)
        if (code === 'bug') throw error
        failures.push({ code, message: `the campaign ended early: ${message}` })
      })
      const summary = campaign.conclude(failures)
      const { outcome, reasons, expected } = summary
      if (args.json) printJson({ outcome, reasons, folder, campaign: record })
      else {
        printFindings(record, store)
        console.log([campaign.describeSession(), ...campaign.describeRules()].join('\n'))
        console.log(`campaign ${name} has ${pluralize(countRuns(record), 'run')} in all`)
        if (expected !== undefined) console.log(expected)
      }
      for (const { code, message } of reasons)
        if (code !== 'interrupted' && code !== 'not-reproduced') warn(message)
      return [summary]
    })
  },
})

const printFindings = ({ findings }: CampaignRecord, store: string): void => {
  for (const { id, state, anomalies, faults, count, says, plan, run } of findings) {
    const mark = state === 'open' ? chalk.red('OPEN ') : chalk.green(state.toUpperCase().padEnd(5))
    const cause = `${anomalies.join(', ')} with ${faults.join(', ') || 'no fault'}`
    console.log(`${mark}  ${id}  ${cause}, found by ${pluralize(count, 'run')}: ${says}`)
    if (state !== 'open') continue
    const folder = join(store, run)
    console.log(`  ${plan.violates.summary}\n  report: ${join(folder, files.report)}`)
    console.log(`  repeat: ${formatReplayCommand(folder)}`)
  }
}
