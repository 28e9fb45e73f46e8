/** Modes of `schism replay` that need exact runs: pausing the virtual machine to inspect it, and branching from a run. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { BRANCHES_FILE, type BranchesRecord, describeBranches } from '../../results/machine.ts'
import { type Conclusion, concludeWith, listErrorReasons, VALID } from '../../results/outcome.ts'
import { files, writeAtomically } from '../../results/store.ts'
import { EnvironmentError, UsageError } from '../base/errors.ts'
import { withTempFolder } from '../base/temp-folder.ts'
import type { Executors } from '../commands/execution.ts'
import { describeResult, type Executor, type RunResult } from '../executor/executor.ts'
import { withLocalExecutor } from '../executor/local.ts'
import { measureReproduction, reproduces } from '../executor/reproduction.ts'
import { judgeRun } from '../judge/judge.ts'
import type { Progress } from '../run/progress.ts'
import { describeDivergence, readHistoryLines } from '../search/minimize/divergence.ts'
import { exploreBranches } from '../search/replay/branches.ts'
import type { RecordedRun } from '../search/replay/recorded.ts'
import { MachineShell, readCommand } from '../search/replay/shell.ts'
import { findStop, parseStopAt, type StopAt } from '../search/replay/stop-at.ts'
import { type Arguments, type CommandOptions, printJson, warn } from './command.ts'
import type { repetitionOptions } from './run-jobs.ts'
import { type checkOptions, parseCheckLimits } from './shared-options.ts'

export const machineOptions = {
  'stop-at': {
    type: 'text',
    summary:
      'in the vm or lockstep: stop and open a shell at a time (8.06s), an event (event:12) or a log line (log:PATTERN)',
  },
  exec: { type: 'text', summary: 'with --stop-at: run this command instead of a shell' },
  gdb: {
    type: 'integer',
    min: 1,
    max: 65_535,
    summary: "with --stop-at in the vm: open QEMU's gdb stub on this port of 127.0.0.1",
  },
  branch: {
    type: 'flag',
    summary:
      'in the vm or lockstep: find when the violation became inevitable, and plot it in the report',
  },
} as const satisfies CommandOptions

export type MachineArguments = Arguments<
  typeof machineOptions & typeof checkOptions & typeof repetitionOptions
>

export interface Replay {
  readonly recorded: RecordedRun
  readonly execution: Executors
  readonly progress: Progress
  readonly signal: AbortSignal
}

export const parseStop = (args: MachineArguments): StopAt | undefined =>
  args['stop-at'] === undefined ? undefined : parseStopAt(args['stop-at'])

/** Executes the whole run. @throws EnvironmentError if that fails; the signal's reason */
export const runToEnd = async (executor: Executor, { recorded, signal }: Replay) => {
  const result = await executor.run({ spec: recorded.run, keep: 'always' }, signal)
  signal.throwIfAborted()
  if (result.verdict.outcome === 'error') throw new EnvironmentError(describeResult(result))
  return { ...result, folder: result.folder! }
}

/** Replays a run up to the stop point, and opens a shell in the virtual machine. The replay is not stored. */
export const openVmShell = async (
  args: MachineArguments,
  replay: Replay,
  stop: StopAt,
): Promise<Conclusion> => {
  const { recorded, progress } = replay
  const command = await readCommand(args.exec)
  const printLine = (line: string): void => progress.printLine(line)
  return withTempFolder((store) =>
    withLocalExecutor({ store, limits: parseCheckLimits(args), printLine }, async (executor) => {
      const visit = { ...replay, executor, stop, command, gdbPort: args.gdb }
      const { folder = '', isChanged } = recorded
      const needed = join(folder, 'log' in stop ? files.logs : files.history)
      const isKnown = folder !== '' && !isChanged && existsSync(needed)
      const conclusion = isKnown ? await stopRun(visit, folder) : undefined
      if (conclusion !== undefined) return conclusion
      printLine('executing the run once, to find that instant')
      return (await stopRun(visit, (await runToEnd(executor, replay)).folder))!
    }),
  )
}

interface Visit extends Replay {
  readonly executor: Executor
  readonly stop: StopAt
  readonly command: string | undefined
  readonly gdbPort: number | undefined
}

/**
 * Replays the run up to the stop point, and opens the shell there.
 * @param known a folder with a history of this run, in which to look up the stop point
 * @returns undefined if that history is out of date, because the machine's inputs have changed
 */
const stopRun = async (visit: Visit, known: string): Promise<Conclusion | undefined> => {
  const { recorded, executor, stop, command, gdbPort, progress, signal } = visit
  const { says, atNs: _, ...requests } = findStop(stop, known)
  const ended = new AbortController()
  let isOutdated = false
  const onChangedInputs = (): void => {
    isOutdated = known === recorded.folder
    if (isOutdated) ended.abort()
  }
  const onStop = (): void => {
    progress.printLine(`stopped at ${says}`)
    if (command === undefined)
      progress.printLine(
        'All nodes are stopped. Try "docker ps", "docker exec -it NAME bash" or "gdb -p PID"; "exit" or Ctrl-] ends the machine.',
      )
    progress.mute()
  }
  const shell = new MachineShell({ command, gdbPort, onStop, onEnd: () => ended.abort() })
  const result: RunResult = await executor.run(
    { spec: recorded.run, keep: 'always' },
    AbortSignal.any([signal, ended.signal]),
    { progress, machine: { ...requests, shell, onChangedInputs } },
  )
  signal.throwIfAborted()
  if (isOutdated) return undefined
  if (!shell.hasStopped)
    throw new EnvironmentError(
      listErrorReasons(result.verdict)[0]?.message ?? `the run ended before ${says}`,
    )
  const difference = describeDivergence(recorded.run, known, result, false)
  if (difference !== undefined && shell.exitCode !== undefined) warn(difference)
  if (command === undefined || shell.exitCode === 0) return VALID
  const message = `the command in the machine ended with ${shell.exitCode ?? 'the machine'}`
  warn(message)
  return concludeWith('undecided', message)
}

const BRANCHES_MS = 600_000

/** Finds when the violation became inevitable, and adds that to the report of a new replay. */
export const replayWithBranches = async (
  args: MachineArguments,
  replay: Replay,
): Promise<Conclusion> => {
  const { recorded, progress, signal } = replay
  const { executor } = replay.execution
  progress.printLine('executing the run itself')
  const { folder, verdict } = await runToEnd(executor, replay)
  const anomaly = verdict.anomalies.find(({ type }) => type === (recorded.anomaly ?? type))?.type
  if (anomaly === undefined)
    throw new UsageError(
      `--branch: expected a run with a violation, but its outcome is "${verdict.outcome}"`,
    )
  const over = AbortSignal.any([signal, AbortSignal.timeout(args.budget ?? BRANCHES_MS)])
  const moments = await exploreBranches({
    endS: Math.ceil(JSON.parse(readHistoryLines(folder).at(-1)!).time / 1e6) / 1000,
    isOver: () => over.aborted,
    measure: (atS, seeds) =>
      measureReproduction({
        executor,
        jobs: seeds.map((seed) => ({
          spec: recorded.run,
          keep: 'never',
          branch: { atNs: atS * 1e9, seed },
        })),
        anomaly,
        onResult: (result) => {
          const isShown = reproduces(result.verdict, anomaly)
          const says =
            isShown === undefined ? describeResult(result) : `${isShown ? '' : 'no '}${anomaly}`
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
