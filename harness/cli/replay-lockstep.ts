/** `schism replay --stop-at` on virtual time: a shell on this host, beside the files, logs and processes of the stopped nodes. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type Conclusion, concludeWith, listErrorReasons, VALID } from '../../results/outcome.ts'
import { files } from '../../results/store.ts'
import type { StoppedRun } from '../backends/lockstep/controls.ts'
import { createStopFolder, runShell } from '../backends/lockstep/stop-folder.ts'
import { EnvironmentError, UsageError } from '../base/errors.ts'
import { withTempFolder } from '../base/temp-folder.ts'
import { withLocalExecutor } from '../executor/local.ts'
import { describeDivergence } from '../search/minimize/divergence.ts'
import { readCommand } from '../search/replay/shell.ts'
import { findStop, type StopAt } from '../search/replay/stop-at.ts'
import { warn } from './command.ts'
import { type MachineArguments, type Replay, runToEnd } from './replay-machine.ts'
import { parseCheckLimits } from './shared-options.ts'

const HELP =
  'All nodes are stopped. Try "cat processes", "ls logs NODE/files" or "gdb -x NODE/gdb"; "exit" ends the run.'

/** Replays a run up to the stop point, and opens a shell there. The replay is not stored. */
export const openLockstepShell = async (
  args: MachineArguments,
  replay: Replay,
  stop: StopAt,
): Promise<Conclusion> => {
  if (args.gdb !== undefined)
    throw new UsageError('--gdb: only works in the vm; here, run "gdb -x NODE/gdb" in the shell')
  const { recorded, progress, signal } = replay
  const command = await readCommand(args.exec)
  return withTempFolder((store) =>
    withLocalExecutor({ store, limits: parseCheckLimits(args) }, async (executor) => {
      // The program may have changed since the recording, so look up the instant in a new run.
      const whole = await runToEnd(executor, replay)
      const { folder = '', isChanged, run } = recorded
      const isKnown = folder !== '' && !isChanged && existsSync(join(folder, files.history))
      const difference = isKnown ? describeDivergence(run, folder, whole) : undefined
      if (difference !== undefined) warn(difference)
      const { says, atNs } = findStop(stop, whole.folder)
      const ended = new AbortController()
      let exitCode: number | undefined
      const visit = async (stopped: StoppedRun): Promise<void> => {
        await createStopFolder(join(store, 'stopped'), stopped)
        progress.printLine(`stopped at ${says}`)
        if (command === undefined) progress.printLine(HELP)
        exitCode = await runShell(command, join(store, 'stopped'), signal)
        ended.abort()
      }
      const { verdict } = await executor.run(
        { spec: run, keep: 'never' },
        AbortSignal.any([signal, ended.signal]),
        { lockstep: { stop: { atNs, visit } } },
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
