/** `schism replay --branch`, and what it shares with `--stop-at`. Both need a backend that repeats a run exactly. */
import { join } from 'node:path'
import { BRANCHES_FILE, type BranchesRecord, describeBranches } from '../../results/contracts/branches.ts'
import type { Conclusion } from '../../results/contracts/outcome.ts'
import { files, writeAtomically } from '../../results/store.ts'
import { EnvironmentError, UsageError } from '../base/errors.ts'
import type { Executors } from '../commands/execution.ts'
import { describeResult, type Executor } from '../executor/executor.ts'
import { measureReproduction, reproduces } from '../executor/reproduction.ts'
import { judgeRun } from '../judge/judge.ts'
import type { Progress } from '../run/progress.ts'
import { readHistoryLines } from '../search/minimize/divergence.ts'
import { exploreBranches } from '../search/replay/branches.ts'
import type { RecordedRun } from '../search/replay/recorded.ts'
import { type Arguments, type CommandOptions, printJson } from './command.ts'
import type { repetitionOptions } from './run-jobs.ts'
import { type checkOptions, parseCheckLimits } from './shared-options.ts'

export const inspectionOptions = {
  'stop-at': {
    type: 'text',
    repeats: 'option',
    summary:
      'on virtual time: stop and open a shell at a time (8.06s), an event (event:12) or a log line (log:PATTERN); repeatable',
  },
  exec: { type: 'text', summary: 'with --stop-at: run this command instead of a shell' },
  branch: {
    type: 'flag',
    summary: 'on virtual time: find when the violation became inevitable, and plot it in the report',
  },
} as const satisfies CommandOptions

export type InspectionArguments = Arguments<typeof inspectionOptions & typeof checkOptions & typeof repetitionOptions>

export interface Replay {
  readonly recorded: RecordedRun
  readonly execution: Executors
  readonly progress: Progress
  readonly signal: AbortSignal
}

/** Executes the whole run. @throws EnvironmentError if that fails; the signal's reason */
export const runToEnd = async (executor: Executor, { recorded, signal }: Replay) => {
  const result = await executor.run({ kind: 'replay', spec: recorded.run, isPlanned: true, keep: 'always' }, signal)
  signal.throwIfAborted()
  if (result.verdict.outcome === 'error') throw new EnvironmentError(describeResult(result))
  return { ...result, folder: result.folder! }
}

const BRANCHES_MS = 600_000

/** Finds when the violation became inevitable, and adds that to the report of a new replay. */
export const replayWithBranches = async (args: InspectionArguments, replay: Replay): Promise<Conclusion> => {
  const { recorded, progress, signal } = replay
  const { executor } = replay.execution
  progress.printLine('executing the run itself')
  const { folder, verdict } = await runToEnd(executor, replay)
  const anomaly = verdict.anomalies.find(({ type }) => type === (recorded.anomaly ?? type))?.type
  if (anomaly === undefined)
    throw new UsageError(`--branch: expected a run with a violation, but its outcome is "${verdict.outcome}"`)
  const over = AbortSignal.any([signal, AbortSignal.timeout(args.budget ?? BRANCHES_MS)])
  const moments = await exploreBranches({
    endS: Math.ceil(JSON.parse(readHistoryLines(folder).at(-1)!).time / 1e6) / 1000,
    isOver: () => over.aborted,
    measure: (atS, seeds) =>
      measureReproduction({
        executor,
        jobs: seeds.map((seed) => ({
          kind: 'retimed',
          spec: recorded.run,
          keep: 'never',
          from: { atNs: atS * 1e9, seed },
        })),
        anomaly,
        onResult: (result) => {
          const isShown = reproduces(result.verdict, anomaly)
          const says = isShown === undefined ? describeResult(result) : `${isShown ? '' : 'no '}${anomaly}`
          progress.printLine(`branch at ${atS} s: ${says}`)
        },
        signal: over,
      }),
  })
  const branches: BranchesRecord = { version: 1, anomaly, moments }
  writeAtomically(folder, BRANCHES_FILE, `${JSON.stringify(branches, null, 2)}\n`)
  await judgeRun({ path: folder, verdict }, parseCheckLimits(args), 'report')
  if (args.json) printJson({ folder, results: [verdict], branches })
  else {
    for (const { atS, violations, runs } of moments) {
      const bar = '#'.repeat(Math.round((20 * violations) / runs)).padEnd(20, '.')
      console.log(`${atS.toFixed(3).padStart(9)} s  ${bar}  ${violations} of ${runs}`)
    }
    console.log(`\n${describeBranches(branches)}\nreport: ${join(folder, files.report)}`)
  }
  return verdict
}
