/** What the commands that execute a stored run again have in common. */

import { findRunArgument } from '../replay/find-run.ts'
import { type Changes, loadRecorded, type Recorded } from '../replay/recorded.ts'
import { type Arguments, warn } from './command.ts'
import { executionOptions } from './execution.ts'
import { runArgument, storeOf, storeOption } from './shared-options.ts'

export const recordedArgument = { run: runArgument }

export const recordedOptions = {
  workload: {
    type: 'text',
    summary: 'file of the workload, if the run used one of your own',
    alias: 'w',
    group: 'run',
  },
  ...executionOptions,
  ...storeOption,
} as const

/** Loads the run that the command names, and its system. @throws UsageError, StoreError */
export const openRecorded = async (
  args: Arguments<typeof recordedArgument & typeof recordedOptions>,
  changes: Changes = {},
): Promise<Recorded> => {
  const found = findRunArgument(storeOf(args), args.run)
  const recorded = await loadRecorded(found, { ...changes, workloadFile: args.workload })
  for (const line of recorded.differences) warn(`${args.run}: ${line}`)
  return recorded
}
