/** `schism replay --stop-at` on virtual time: a shell beside the files, logs and processes of the stopped nodes. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { type Conclusion, conclusionFromReason, listErrorReasons, VALID } from '../../results/contracts/outcome.ts'
import { files } from '../../results/store.ts'
import { collectErrorMessages, EnvironmentError, UsageError } from '../base/errors.ts'
import { withTempFolder } from '../base/temp-folder.ts'
import type { Executor, ShellEnd } from '../executor/executor.ts'
import { LocalExecutor } from '../executor/local.ts'
import { describeDivergence } from '../search/minimize/divergence.ts'
import { findStop, parseStopAt, type StopAt } from '../search/replay/stop-at.ts'
import { warn } from './command.ts'
import { type InspectionArguments, type Replay, runToEnd } from './replay-branches.ts'
import { parseCheckLimits } from './shared-options.ts'

type Instant = ReturnType<typeof findStop>

/** The visits of one command. */
interface Tour {
  readonly replay: Replay
  /** The folder of a whole replay, in which instants are looked up. */
  readonly whole: string
  readonly command: string | undefined
  /** The instants that are still to visit, in order. */
  readonly instants: Instant[]
  readonly exitCodes: number[]
}

/** Replays a run up to each stop point, and opens a shell there. The replay is not stored. */
export const replayWithStops = async (
  args: InspectionArguments,
  replay: Replay,
  stops: readonly StopAt[],
): Promise<Conclusion> => {
  const command = args.exec ?? (process.stdin.isTTY ? undefined : await text(process.stdin))
  const printLine = (line: string): void => replay.progress.printLine(line)
  return withTempFolder(async (store) => {
    await using executor = new LocalExecutor({ store, printLine, limits: parseCheckLimits(args) })
    // The program may have changed since the recording, so look up the instants in a new run.
    const whole = await runToEnd(executor, replay)
    const { folder = '', isChanged } = replay.recorded
    const isKnown = folder !== '' && !isChanged && existsSync(join(folder, files.history))
    const difference = isKnown ? describeDivergence(folder, whole) : undefined
    if (difference !== undefined) warn(difference)
    const tour: Tour = {
      replay,
      whole: whole.folder,
      command,
      instants: stops.map((stop) => findStop(stop, whole.folder)),
      exitCodes: [],
    }
    while (tour.instants.length > 0) await goForward(executor, tour)
    const exitCode = tour.exitCodes.find((code) => code !== 0)
    if (command === undefined || exitCode === undefined) return VALID
    const message = `the command ended with exit code ${exitCode}`
    warn(message)
    return conclusionFromReason('undecided', message)
  })
}

const SHELL_HINT =
  'All nodes are stopped. Try "cat processes", "ls logs NODE/files" or "gdb -x NODE/gdb". ' +
  '"exit" ends the run, and "echo 8s > next; exit" goes to another instant.'

/** Visits instants until the next one lies in the past. The run that then starts shares its beginning with this one. */
const goForward = async (executor: Executor, tour: Tour): Promise<void> => {
  const { instants, replay, command } = tour
  const ended = new AbortController()
  let problem: string | undefined
  const onStop = (): void => {
    replay.progress.printLine(`stopped at ${instants[0]!.says}`)
    if (command === undefined) replay.progress.printLine(SHELL_HINT)
  }
  const onShellEnd = ({ exitCode, next: wanted }: ShellEnd): number | undefined => {
    const instant = instants.shift()!
    tour.exitCodes.push(exitCode)
    if (wanted !== undefined) problem = addInstant(wanted, instant, tour)
    const next = problem === undefined ? instants[0] : undefined
    if (next === undefined || next.atNs <= instant.atNs) ended.abort()
    return next?.atNs
  }
  const { verdict } = await executor.run(
    { kind: 'test', spec: replay.recorded.run, keep: 'never' },
    AbortSignal.any([replay.signal, ended.signal]),
    { stop: { atNs: instants[0]!.atNs, command, onStop, onShellEnd } },
  )
  replay.signal.throwIfAborted()
  if (problem !== undefined) throw new UsageError(problem)
  if (!ended.signal.aborted)
    throw new EnvironmentError(listErrorReasons(verdict)[0]?.message ?? `the run ended before ${instants[0]?.says}`)
}

/** Adds the instant that a shell has asked for. Returns the problem if a command has named none that exists. */
const addInstant = (wanted: string, current: Instant, tour: Tour): string | undefined => {
  const { command, whole, instants } = tour
  const [problem] = collectErrorMessages(() => instants.unshift(findStop(parseStopAt(wanted), whole)))
  if (problem === undefined || command !== undefined) return problem
  // A typing error must not end the session.
  warn(problem)
  instants.unshift(current)
  return undefined
}
