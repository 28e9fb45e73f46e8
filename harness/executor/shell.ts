/** Makes each stop of a run open a shell in a temporary folder. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BackendName } from '../../results/contracts/backends.ts'
import { NEXT_STOP_FILE, type RunControls } from '../backends/controls.ts'
import { backends } from '../backends/index.ts'
import { withTempFolder } from '../base/temp-folder.ts'
import { sanitizeLogs } from '../run/clean-records.ts'
import type { StopWatcher } from './executor.ts'

export const withShell = (
  { atNs, command, onStop, onShellEnd }: StopWatcher,
  backend: BackendName,
  signal: AbortSignal,
): NonNullable<RunControls['stop']> => ({
  atNs,
  visit: (stopped) =>
    withTempFolder(async (parent) => {
      onStop()
      const folder = join(parent, 'stopped')
      const saveLogs = (logs: string) => stopped.saveLogs(logs).then(() => sanitizeLogs(logs))
      const exitCode = await backends[backend].openShell!({ ...stopped, saveLogs }, { folder, command, signal })
      const file = join(folder, NEXT_STOP_FILE)
      return onShellEnd({ exitCode, ...(existsSync(file) && { next: readFileSync(file, 'utf8').trim() }) })
    }),
})
