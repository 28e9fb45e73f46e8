/** Runs schism for other scripts. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { root } from '../setup.mjs'

/** How often `runSchismUntil` asks whether it is done, ms. */
const POLL_MS = 2000

/**
 * Runs a command with `--json` and returns the parsed output.
 * @throws if the command prints nothing on standard output
 */
export const runSchismAsJson = (...args) => runSchismUntil(() => false, args)

/** Like `runSchismAsJson`, but interrupts the command as soon as `isDone` returns true. */
export const runSchismUntil = (isDone, args) =>
  new Promise((resolve, reject) => {
    const command = [join(root, 'bin', 'schism.mjs'), ...args, '--json']
    const options = { cwd: root, maxBuffer: 2 ** 30 }
    const child = execFile(process.execPath, command, options, (error, out, err) => {
      clearInterval(poll)
      if (out === '') reject(new Error(err.trim() || error?.message))
      else resolve(JSON.parse(out))
    })
    const poll = setInterval(() => !child.killed && isDone() && child.kill('SIGINT'), POLL_MS)
  })
