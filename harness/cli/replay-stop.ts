/** `schism replay --stop-at` on virtual time: a shell on this host, beside the files, logs and processes of the stopped nodes. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { type Conclusion, concludeWith, listErrorReasons, VALID } from '../../results/outcome.ts'
import { files } from '../../results/store.ts'
import type { StoppedRun } from '../backends/controls.ts'
import { backends } from '../backends/index.ts'
import { EnvironmentError } from '../base/errors.ts'
import { withTempFolder } from '../base/temp-folder.ts'
import { withLocalExecutor } from '../executor/local.ts'
import { cleanLogs } from '../run/clean-records.ts'
import { describeDivergence } from '../search/minimize/divergence.ts'
import { findStop, type StopAt } from '../search/replay/stop-at.ts'
import { warn } from './command.ts'
import { type InspectionArguments, type Replay, runToEnd } from './replay-branches.ts'
import { parseCheckLimits } from './shared-options.ts'

/** Replays a run up to the stop point, and opens a shell there. The replay is not stored. */
export const replayWithStop = async (
  args: InspectionArguments,
  replay: Replay,
  stop: StopAt,
): Promise<Conclusion> => {
  const { recorded, progress, signal } = replay
  const command = args.exec ?? (process.stdin.isTTY ? undefined : await text(process.stdin))
  return withTempFolder((store) =>
    withLocalExecutor({ store, limits: parseCheckLimits(args) }, async (executor) => {
      // The program may have changed since the recording, so look up the instant in a new run.
      const whole = await runToEnd(executor, replay)
      const { folder = '', isChanged, run } = recorded
      const isKnown = folder !== '' && !isChanged && existsSync(join(folder, files.history))
      const difference = isKnown ? describeDivergence(folder, whole) : undefined
      if (difference !== undefined) warn(difference)
      const { says, atNs } = findStop(stop, whole.folder)
      const ended = new AbortController()
      let exitCode: number | undefined
      const visit = async (stopped: StoppedRun): Promise<undefined> => {
        const printLine = (line: string) => progress.printLine(line)
        printLine(`stopped at ${says}`)
        const request = { folder: join(store, 'stopped'), command, printLine, signal }
        const saveLogs = (logs: string) => stopped.saveLogs(logs).then(() => cleanLogs(logs))
        exitCode = await backends[run.backend].openShell!({ ...stopped, saveLogs }, request)
        ended.abort()
      }
      const { verdict } = await executor.run(
        { spec: run, keep: 'never' },
        AbortSignal.any([signal, ended.signal]),
        { stop: { atNs, visit } },
      )
      signal.throwIfAborted()
      if (exitCode === undefined)
        throw new EnvironmentError(
          listErrorReasons(verdict)[0]?.message ?? `the run ended before ${says}`,
        )
      if (command === undefined || exitCode === 0) return VALID
      const message = `the command ended with ${exitCode}`
      warn(message)
      return concludeWith('undecided', message)
    }),
  )
}
