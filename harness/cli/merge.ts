/** `schism merge`: merges the records of several shards into one report with one exit code. */
import { resolve } from 'node:path'
import { concludeMatrix } from '../../results/ci/record.ts'
import type { Reason } from '../../results/contracts/outcome.ts'
import { DEFAULT_STORE, storeFolders } from '../../results/store.ts'
import { classifyError } from '../base/classify-error.ts'
import { gatherFiles } from '../commands/ci/gather.ts'
import { mergeRecords, readRecords } from '../commands/ci/merge.ts'
import { openOutputFolder, publishReports } from '../commands/ci/reports.ts'
import { type CommandOptions, defineCommand } from './command.ts'

export const reportOptions = {
  output: {
    type: 'text',
    summary: 'where to write the results',
    default: `${DEFAULT_STORE}/${storeFolders.ci}`,
    group: 'output',
  },
} as const satisfies CommandOptions

export const mergeCommand = defineCommand({
  positional: {
    folder: {
      type: 'text',
      summary: 'folders of the shards, or one folder that contains them',
      repeats: 'words',
    },
  },
  options: reportOptions,
  examples: [['merge results/runs/ci-1 results/runs/ci-2 results/runs/ci-3', 'merge three shards']],
  async run(args) {
    const folder = resolve(args.output)
    const shards = readRecords(args.folder)
    const merged = mergeRecords(shards, folder)
    openOutputFolder(folder)
    const failures: Reason[] = []
    for (const shard of shards)
      await gatherFiles(shard, folder).catch((error: unknown) => failures.push(classifyError(error, 'infrastructure')))
    const record = { ...merged, ...concludeMatrix(merged.matrix, merged.cases, [...merged.problems, ...failures]) }
    return publishReports(record, folder, args.json === true, process.env)
  },
})
