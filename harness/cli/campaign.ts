/** `schism campaign`: hunts until the time is over, groups the violations by cause, and continues where it stopped last time. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import chalk from 'chalk'
import { type CampaignRecord, campaignsBeside } from '../../results/campaign.ts'
import { findingFiles } from '../../results/finding.ts'
import { counted } from '../../results/report/text.ts'
import { attempt, files } from '../../results/store.ts'
import { Campaign } from '../campaign/campaign.ts'
import { countRuns, describeConfiguration, openRecord } from '../campaign/record.ts'
import { EnvironmentError, type ExitCode, exitCodes, UsageError } from '../errors.ts'
import { readInputs } from '../queue/inputs.ts'
import { type Arguments, type Command, printJson, valueOption } from './command.ts'
import { huntedSystem, huntOptions, type OpenedHunt, withHunter } from './hunt-options.ts'

export const campaignCommand: Command = {
  command: 'campaign [system]',
  describe:
    'hunt until the time is over, group violations by cause, and notice when they are fixed',
  positional: { system: huntedSystem },
  options: {
    ...huntOptions,
    campaign: valueOption(
      'name of the campaign to start or to continue; default: that of the system',
    ),
    budget: valueOption(
      'time limit for this session; default: 60s, in containers 10m, in the vm 30m',
    ),
    runs: valueOption('end after so many runs with new seeds'),
  },
  examples: [
    ['campaign raft --bug RA3', 'a minute in the simulation; "schism serve" shows it live'],
    ['campaign raft', 'the same campaign without the bug: it closes its findings'],
    ['campaign etcd --queue redis://queue.internal --budget 8h', 'a night on all workers'],
  ],
  run: runCampaign,
}

async function runCampaign(args: Arguments, signal: AbortSignal): Promise<ExitCode> {
  const asked = args.text('campaign')
  if (asked !== undefined && !/^\w[\w.-]*$/.test(asked))
    throw new UsageError(`--campaign ${asked}: expected letters, digits, ., - and _`)
  const mostRuns = args.whole('runs', 0, 2 ** 28)
  const limitMs = args.durationMs('budget') ?? (mostRuns === undefined ? undefined : Infinity)
  return withHunter(
    args,
    { command: 'campaign', limitMs, hasSeeds: true, signal },
    async (opened) => {
      const { found, target, store, coordinator } = opened
      const name = asked ?? found.name
      const folder = join(campaignsBeside(store), name)
      const warn = (line: string): void => console.error(`schism: ${line}`)
      const configuration = describeConfiguration(target, readInputs(opened.files))
      const record = openRecord(folder, name, configuration, warn)
      // `schism serve` needs the store, and a simulation writes to it only after a violation.
      for (const path of [store, folder])
        attempt(path, 'cannot be made', () => mkdirSync(path, { recursive: true }))
      if (coordinator) record.queue = coordinator.shownAddress
      const runsBefore = countRuns(record) + record.repeats
      const campaign = new Campaign({
        ...{
          ...opened,
          record,
          folder,
          warn,
          hasWorkers: coordinator !== undefined,
          catalog: found.catalog,
        },
        mostRuns: mostRuns ?? Infinity,
        listWorkers: () => coordinator?.listWorkers() ?? [],
      })
      // What was found until then still counts.
      await campaign.run().catch((error: unknown) => {
        if (!(error instanceof EnvironmentError)) throw error
        campaign.failure = `the campaign ended early: ${error.message}`
      })
      if (args.flag('json')) printJson({ folder, campaign: record })
      else printResults(record, opened, campaign)
      if (campaign.failure !== undefined) warn(campaign.failure)
      const { open } = campaign.findings
      if (open.some((finding) => campaign.findings.isSeen(finding))) return exitCodes.violation
      if (signal.aborted) return exitCodes.interrupted
      if (campaign.failure !== undefined) return exitCodes.environment
      const isUndecided = open.length > 0 || countRuns(record) + record.repeats === runsBefore
      return isUndecided ? exitCodes.unknown : exitCodes.valid
    },
  )
}

const printResults = (
  record: CampaignRecord,
  { store, found }: OpenedHunt,
  campaign: Campaign,
): void => {
  for (const { id, state, anomalies, faults, count, says, plan, run } of record.findings) {
    const mark = state === 'open' ? chalk.red('OPEN ') : chalk.green(state.toUpperCase().padEnd(5))
    const cause = `${anomalies.join(', ')} with ${faults.join(', ') || 'no fault'}`
    console.log(`${mark}  ${id}  ${cause}, found by ${counted(count, 'run')}: ${says}`)
    if (state !== 'open') continue
    const folder = join(store, run)
    const cluster = record.configuration.cluster === 'sim' ? ' --cluster sim' : ''
    console.log(`  ${plan.violates.summary}\n  report: ${join(folder, files.report)}`)
    console.log(
      `  repeat: npx schism test ${found.words.join(' ')}${cluster} --plan ${join(folder, findingFiles.plan)}`,
    )
  }
  console.log(campaign.describeSession())
  console.log(`campaign ${record.name} has ${counted(countRuns(record), 'run')} in all`)
}
