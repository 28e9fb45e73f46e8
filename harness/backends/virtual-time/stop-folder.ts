/** The shell of `schism replay --stop-at`, and the folder in which it opens. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { files } from '../../../results/store.ts'
import { maskSecrets } from '../../base/secrets.ts'
import type { StoppedRun } from '../controls.ts'
import { connectToController, isInJobContainer } from './in-engine/controller.ts'

/** Creates the folder with the logs, a list of the processes, and each node's files and gdb script. */
export const createStopFolder = async (folder: string, { nodes, saveLogs }: StoppedRun): Promise<void> => {
  mkdirSync(join(folder, files.logs), { recursive: true })
  await saveLogs(join(folder, files.logs))
  for (const { name, folder: own, pids } of nodes) {
    mkdirSync(join(folder, name))
    if (existsSync(own)) symlinkSync(own, join(folder, name, 'files'))
    // A wrapper script starts before the program that it wraps.
    const pid = pids.at(-1)
    if (pid === undefined) continue
    const script = [`set sysroot /proc/${pid}/root`, `file /proc/${pid}/exe`, `attach ${pid}`]
    writeFileSync(join(folder, name, 'gdb'), `${script.join('\n')}\n`)
  }
  const readArgv = (pid: number): string => readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim()
  const rows = nodes.flatMap(({ name, pids }) => pids.map((pid) => `${name} ${pid} ${readArgv(pid)}\n`))
  writeFileSync(join(folder, 'processes'), maskSecrets(rows.join('')))
}

/** Runs the command, or else an interactive shell, and returns its exit code. An abort hangs the shell up. */
export const runShell = async (command: string | undefined, cwd: string, signal: AbortSignal): Promise<number> => {
  if (isInJobContainer()) return connectToController().call('runShell', { command, cwd }, signal)
  const options = { cwd, env: { ...process.env, SCHISM_CWD: process.cwd() } }
  const shell =
    command === undefined
      ? spawn(process.env.SHELL ?? '/bin/sh', ['-i'], { ...options, stdio: 'inherit' })
      : spawn('/bin/sh', ['-c', command], { ...options, stdio: ['ignore', 'inherit', 'inherit'] })
  // An interactive shell ignores SIGTERM.
  const hangUp = (): void => void shell.kill('SIGHUP')
  if (signal.aborted) hangUp()
  signal.addEventListener('abort', hangUp)
  const [code] = await once(shell, 'close')
  signal.removeEventListener('abort', hangUp)
  return code ?? 1
}
