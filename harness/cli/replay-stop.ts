/** `schism replay --stop-at` on virtual time: a shell on this host, beside the files, logs and processes of the stopped nodes. */

import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import {
  type Conclusion,
  conclusionFromReason,
  listErrorReasons,
  VALID,
} from '../../results/outcome.ts'
import { files } from '../../results/store.ts'
import { NEXT_STOP_FILE, type StoppedRun } from '../backends/controls.ts'
import { backends } from '../backends/index.ts'
import { collectErrorMessages, EnvironmentError, UsageError } from '../base/errors.ts'
import { withTempFolder } from '../base/temp-folder.ts'
import type { Executor } from '../executor/executor.ts'
import { withLocalExecutor } from '../executor/local.ts'
import { sanitizeLogs } from '../run/clean-records.ts'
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
  /** The folder in which each shell opens. */
  readonly folder: string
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
  return withTempFolder((store) =>
    withLocalExecutor({ store, limits: parseCheckLimits(args) }, async (executor) => {
      // The program may have changed since the recording, so look up the instants in a new run.
      const whole = await runToEnd(executor, replay)
      const { folder = '', isChanged } = replay.recorded
      const isKnown = folder !== '' && !isChanged && existsSync(join(folder, files.history))
      const difference = isKnown ? describeDivergence(folder, whole) : undefined
      if (difference !== undefined) warn(difference)
      const tour: Tour = {
        replay,
        whole: whole.folder,
        folder: join(store, 'stopped'),
        command,
        instants: stops.map((stop) => findStop(stop, whole.folder)),
        exitCodes: [],
      }
      while (tour.instants.length > 0) await goForward(executor, tour)
      const exitCode = tour.exitCodes.find((code) => code !== 0)
      if (command === undefined || exitCode === undefined) return VALID
      const message = `the command ended with ${exitCode}`
      warn(message)
      return conclusionFromReason('undecided', message)
    }),
  )
}

/** Visits instants until the next one lies in the past. The run that then starts shares its beginning with this one. */
const goForward = async (executor: Executor, tour: Tour): Promise<void> => {
  const { instants, replay } = tour
  const ended = new AbortController()
  const visit = async (stopped: StoppedRun): Promise<number | undefined> => {
    const instant = instants.shift()!
    await openShell(stopped, instant, tour)
    const [next] = instants
    if (next === undefined || next.atNs <= instant.atNs) ended.abort()
    return next?.atNs
  }
  const { verdict } = await executor.run(
    { spec: replay.recorded.run, keep: 'never' },
    AbortSignal.any([replay.signal, ended.signal]),
    { stop: { atNs: instants[0]!.atNs, visit } },
  )
  replay.signal.throwIfAborted()
  if (!ended.signal.aborted)
    throw new EnvironmentError(
      listErrorReasons(verdict)[0]?.message ?? `the run ended before ${instants[0]?.says}`,
    )
}

const openShell = async (stopped: StoppedRun, instant: Instant, tour: Tour): Promise<void> => {
  const { folder, command, whole, instants } = tour
  const { recorded, progress, signal } = tour.replay
  const printLine = (line: string) => progress.printLine(line)
  printLine(`stopped at ${instant.says}`)
  rmSync(folder, { recursive: true, force: true })
  const saveLogs = (logs: string) => stopped.saveLogs(logs).then(() => sanitizeLogs(logs))
  const request = { folder, command, printLine, signal }
  const backend = backends[recorded.run.backend]
  tour.exitCodes.push(await backend.openShell!({ ...stopped, saveLogs }, request))

  const file = join(folder, NEXT_STOP_FILE)
  if (!existsSync(file)) return
  const when = readFileSync(file, 'utf8').trim()
  const [problem] = collectErrorMessages(() => instants.unshift(findStop(parseStopAt(when), whole)))
  if (problem === undefined) return
  if (command !== undefined) throw new UsageError(problem)
  // A typing error must not end the session.
  warn(problem)
  instants.unshift(instant)
}
