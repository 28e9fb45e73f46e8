/** Options and loading code for the commands that execute a stored run again: `replay`, `shrink` and `bisect`. */

import { quote } from '../../results/command-line.ts'
import { omitUndefined } from '../../results/defined.ts'
import { findAlternative, toRunRequirements } from '../backends/choose.ts'
import { backends, findObstacle } from '../backends/index.ts'
import { findRunArgument } from '../search/replay/find-run.ts'
import {
  loadRecordedRun,
  type RecordedRun,
  type ReplayOverrides,
  type UserNamedCode,
} from '../search/replay/recorded.ts'
import { type Arguments, warn } from './command.ts'
import { executionOptions } from './execution.ts'
import { parsePairs, plugInOptions, resolveStore, runArgument, storeOption } from './shared-options.ts'
import { parseSystem, systemOptions } from './system-options.ts'

export const recordedRunArgument = { run: runArgument }

/**
 * Options that name the user's own system again. A stored run may be untrusted, so its code runs only if the user names
 * it.
 */
const ownSystemOptions = {
  system: {
    type: 'text',
    summary: 'file of the system, if the run used one of your own',
    group: 'system',
  },
  ...systemOptions,
} as const

export const recordedRunOptions = {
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
export const openRecordedRun = async (
  command: string,
  args: Arguments<typeof recordedRunArgument & typeof recordedRunOptions>,
  changes: ReplayOverrides = {},
): Promise<RecordedRun> => {
  const found = findRunArgument(resolveStore(args), args.run)
  const names = Object.keys(ownSystemOptions) as readonly (keyof typeof ownSystemOptions)[]
  const hasSystem = names.some((name) => [args[name] ?? []].flat().length > 0)
  const store = args.store === storeOption.store.default ? [] : ['--store', args.store]
  const named: UserNamedCode = {
    command: `npx schism ${[command, args.run, ...store].map(quote).join(' ')}`,
    ...omitUndefined({ workload: args.workload, image: args.parameters.image }),
    ...(args['plug-in'].length > 0 && { plugIns: args['plug-in'] }),
    ...(hasSystem && { system: (workload) => parseSystem({ ...args, parameters: { workload } }) }),
  }
  const load = (backend: ReplayOverrides['backend']) =>
    loadRecordedRun(found, { ...changes, backend, options: parsePairs(args.option) }, named)
  let recorded = await load(changes.backend)
  // A queue worker may be able to run the recorded backend even if this host cannot.
  const isChosen = changes.backend !== undefined || args.queue !== undefined
  const { run, found: target } = recorded
  const backend = backends[run.backend]
  const other = !isChosen && backend.dependsOnMachine && findAlternative(toRunRequirements(run, target), backend.name)
  const obstacle = other && (await findObstacle(backend, { hasServers: !target.program, target }))
  if (other && obstacle) {
    warn(`${args.run}: ${obstacle}; using --backend ${other}, which does not repeat a run exactly`)
    recorded = await load(other)
  }
  for (const line of recorded.differences) warn(`${args.run}: ${line}`)
  return recorded
}
