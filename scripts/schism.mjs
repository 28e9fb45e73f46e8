/** Runs schism for other scripts. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { root } from './setup.mjs'

/** Runs a command with `--json` and returns the parsed output. @throws if the command prints nothing on standard output */
export const runSchismAsJson = (...args) =>
  new Promise((resolve, reject) => {
    const command = [join(root, 'bin', 'schism.mjs'), ...args, '--json']
    execFile(process.execPath, command, { cwd: root, maxBuffer: 2 ** 30 }, (error, out, err) => {
      if (out === '') reject(new Error(err.trim() || error?.message))
      else resolve(JSON.parse(out))
    })
  })
