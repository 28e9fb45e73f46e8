/**
 * Gives all tests, and whatever they start, one temporary folder, and removes it when they are over: a process
 * that a test kills cannot remove its own.
 */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export default (): (() => void) => {
  // By its real path, as processes report it: on macOS it is behind a link, and on Windows it may have a short name.
  const folder = realpathSync.native(mkdtempSync(join(tmpdir(), 'schism-tests-')))
  // Windows reads TEMP.
  for (const name of ['TMPDIR', 'TEMP']) process.env[name] = folder
  process.env.XDG_STATE_HOME = join(folder, 'state')
  return () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
}
