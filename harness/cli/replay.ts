/**
 * `schism replay`: executes a run, a finding or a known bug again. In the deterministic machine and under the supervisor, it
 * can also stop the run, or branch from it.
 */
import { UsageError } from '../base/errors.ts'
import { withExecutors } from '../commands/execution.ts'
import { planReplay } from '../commands/replay.ts'
import { type Arguments, defineCommand } from './command.ts'
import { createContext } from './execution.ts'
import { openRecordedRun, recordedRunArgument, recordedRunOptions } from './recorded.ts'
import { openLockstepShell } from './replay-lockstep.ts'
import { machineOptions, openVmShell, parseStop, replayWithBranches } from './replay-machine.ts'
import { repetitionOptions, runAndReport } from './run-jobs.ts'
import { resolveStore, seedsOption } from './shared-options.ts'

const AS_RECORDED = 'as recorded'

const options = {
  control: {
    type: 'flag',
    summary: 'for a known bug: run the version that does not have it',
    group: 'run',
  },
  ...repetitionOptions,
  budget: { ...repetitionOptions.budget, usually: 'none; with --branch 10m' },
  seeds: seedsOption,
  ...machineOptions,
  ...recordedRunOptions,
} as const

export const replayCommand = defineCommand({
  positional: recordedRunArgument,
  parameters: {
    cluster: AS_RECORDED,
    systemVersion: AS_RECORDED,
    image: AS_RECORDED,
    promise: AS_RECORDED,
    expect: undefined,
  },
  options,
  examples: [
    ['replay latest', 'on virtual time or in the vm, the same history byte for byte'],
    ['replay valkey-torn-log', 'a known bug: acknowledged writes are lost after a power failure'],
    [
      'replay corpus/findings/raft/RA3 --cluster docker --runs 5',
      'a simulated finding in containers',
    ],
    [
      'replay corpus/findings/raft/RA3 --bug none --seeds 1..100',
      'is it gone in the correct build?',
    ],
    ['replay latest --stop-at 8.06s', 'a shell, with all nodes stopped (lockstep or vm)'],
    ['replay latest --branch --budget 10m', 'the moment after which every branch fails'],
  ],
  async run(args, signal) {
    const mode = checkMode(args)
    const stop = parseStop(args)
    const { expect, image: _, ...parameters } = args.parameters
    const changes = {
      ...parameters,
      isControl: args.control ?? false,
    }
    const recorded = await openRecordedRun('replay', args, changes)
    const context = createContext(args, resolveStore(args), signal)
    if (mode !== 'stop-at' && mode !== 'branch') {
      const request = { expect, runs: args.runs, seeds: args.seeds, budgetMs: args.budget }
      return [await runAndReport(args, planReplay(recorded, request), context)]
    }
    const { run } = recorded
    if (run.cluster !== 'vm' && run.cluster !== 'lockstep') {
      const advice = `; "schism shrink ${args.run} --cluster vm" finds the violation there`
      throw new UsageError(
        `--${mode}: only works in the deterministic machine and with --cluster lockstep${run.cluster === 'docker' ? advice : ''}`,
      )
    }
    const openShell = run.cluster === 'vm' ? openVmShell : openLockstepShell
    const session = { title: `schism replay ${run.system}`, runs: [run] }
    return withExecutors(context, session, async (execution) => {
      const replay = { recorded, execution, progress: context.progress, signal }
      return [
        await (stop === undefined
          ? replayWithBranches(args, replay)
          : openShell(args, replay, stop)),
      ]
    })
  },
})

/** Returns the mode option that the user gave, such as `--stop-at` or `--branch`. @throws UsageError if options conflict */
const checkMode = (args: Arguments<typeof options>) => {
  const modes = ['stop-at', 'branch', 'runs', 'seeds'] as const
  const [mode, other] = modes.filter((name) => args[name] !== undefined)
  const clash =
    other ??
    (mode === 'stop-at'
      ? (['json', 'queue', 'junit'] as const).find((name) => args[name] !== undefined)
      : undefined)
  if (clash !== undefined) throw new UsageError(`--${mode}: cannot be combined with --${clash}`)
  for (const name of ['exec', 'gdb'] as const)
    if (args[name] !== undefined && mode !== 'stop-at')
      throw new UsageError(`--${name}: only works with --stop-at`)
  return mode
}
