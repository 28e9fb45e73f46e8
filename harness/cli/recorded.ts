/** What the commands that execute a stored run again have in common. */

import { quote } from 'shlex'
import { defined } from '../../results/defined.ts'
import { findRunArgument } from '../replay/find-run.ts'
import { type Changes, loadRecorded, type Recorded } from '../replay/recorded.ts'
import { type Arguments, warn } from './command.ts'
import { executionOptions } from './execution.ts'
import {
  plugInOptions,
  plugInOptionsOf,
  runArgument,
  storeOf,
  storeOption,
} from './shared-options.ts'
import { parseSystem, systemOptions } from './system-options.ts'

export const recordedArgument = { run: runArgument }

/** A received run executes only the code that the user names again. */
const ownSystemOptions = {
  system: {
    type: 'text',
    summary: 'file of the system, if the run used one of your own',
    group: 'system',
  },
  ...systemOptions,
} as const

export const recordedOptions = {
  ...ownSystemOptions,
  ...plugInOptions,
  workload: {
    type: 'text',
    summary: 'workload of the run, if it is a file of your own or "commands"',
    alias: 'w',
    group: 'run',
  },
  ...executionOptions,
  ...storeOption,
} as const

/** Loads the run that the command names, and its system. @throws UsageError, StoreError */
export const openRecorded = async (
  command: string,
  args: Arguments<typeof recordedArgument & typeof recordedOptions>,
  changes: Changes = {},
): Promise<Recorded> => {
  const found = findRunArgument(storeOf(args), args.run)
  const names = Object.keys(ownSystemOptions) as readonly (keyof typeof ownSystemOptions)[]
  const hasSystem = names.some((name) => [args[name] ?? []].flat().length > 0)
  const store = args.store === storeOption.store.default ? [] : ['--store', args.store]
  const recorded = await loadRecorded(
    found,
    { ...changes, options: plugInOptionsOf(args) },
    {
      command: `npx schism ${[command, args.run, ...store].map(quote).join(' ')}`,
      ...defined({ workload: args.workload, image: args.parameters.image }),
      ...(args['plug-in'].length > 0 && { plugIns: args['plug-in'] }),
      ...(hasSystem && {
        system: (workload) => parseSystem({ ...args, parameters: { workload } }),
      }),
    },
  )
  for (const line of recorded.differences) warn(`${args.run}: ${line}`)
  return recorded
}
