/**
 * `schism replay`: executes a run, a finding or a known bug again. On virtual time, it can
 * also stop the run, or branch from it.
 */
import { listCompatibleBackends, toRunRequirements } from '../backends/choose.ts'
import { backends } from '../backends/index.ts'
import { UsageError } from '../base/errors.ts'
import { withExecutors } from '../commands/execution.ts'
import { planReplay } from '../commands/replay.ts'
import { parseStopAt } from '../search/replay/stop-at.ts'
import { type Arguments, defineCommand } from './command.ts'
import { createContext } from './execution.ts'
import { openRecordedRun, recordedRunArgument, recordedRunOptions } from './recorded.ts'
import { inspectionOptions, replayWithBranches } from './replay-branches.ts'
import { replayWithStops } from './replay-stop.ts'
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
  ...inspectionOptions,
  ...recordedRunOptions,
} as const

export const replayCommand = defineCommand({
  positional: recordedRunArgument,
  parameters: {
    backend: AS_RECORDED,
    systemVersion: AS_RECORDED,
    image: AS_RECORDED,
    promise: AS_RECORDED,
    expect: undefined,
  },
  options,
  common: ['runs', 'seeds', 'stop-at', 'branch', 'backend', 'version', 'control', 'json'],
  examples: [
    ['replay latest', 'on virtual time, the same history byte for byte'],
    ['replay valkey-torn-log', 'a known bug: acknowledged writes are lost after a power failure'],
    ['replay corpus/findings/raft/RA3 --backend docker --runs 5', 'a simulated finding in containers'],
    ['replay corpus/findings/raft/RA3 --option bug=none --seeds 1..100', 'is it gone in the correct build?'],
    ['replay latest --stop-at 8.06s', 'a shell, with all nodes stopped (on virtual time)'],
    ['replay latest --branch --budget 10m', 'the moment after which every branch fails'],
  ],
  async run(args, signal) {
    const mode = checkMode(args)
    const stops = args['stop-at'].map(parseStopAt)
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
    if (!backends[run.backend].isInspectable) {
      const able = listCompatibleBackends(toRunRequirements(run, recorded.found)).find((one) => one.isInspectable)
      const advice = able && `; "npx schism shrink ${args.run} --backend ${able.name}" looks for the violation there`
      throw new UsageError(`--${mode}: only works with processes on virtual time${advice ?? ''}`)
    }
    const session = { title: `schism replay ${run.system}`, runs: [run] }
    return withExecutors(context, session, async (execution) => {
      const replay = { recorded, execution, progress: context.progress, signal }
      return [await (stops.length === 0 ? replayWithBranches(args, replay) : replayWithStops(args, replay, stops))]
    })
  },
})

/**
 * Returns the mode option that the user gave, such as `--stop-at` or `--branch`.
 * @throws UsageError if options conflict
 */
const checkMode = (args: Arguments<typeof options>) => {
  const modes = ['stop-at', 'branch', 'runs', 'seeds'] as const
  const [mode, other] = modes.filter((name) => [args[name] ?? []].flat().length > 0)
  const clash =
    other ??
    (mode === 'stop-at' ? (['json', 'queue', 'junit'] as const).find((name) => args[name] !== undefined) : undefined)
  if (clash !== undefined) throw new UsageError(`--${mode}: cannot be combined with --${clash}`)
  if (args.exec !== undefined && mode !== 'stop-at') throw new UsageError('--exec: only works with --stop-at')
  return mode
}
