/**
 * Gives all tests and their child processes one temporary folder, and removes it at the end. A process that a test
 * kills cannot clean up after itself.
 */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export default (): (() => void) => {
  // Use the real path, as processes report it: on macOS the folder is behind a symlink, and on Windows it may have a
  // short name.
  const folder = realpathSync.native(mkdtempSync(join(tmpdir(), 'schism-tests-')))
  // Windows reads TEMP.
  for (const name of ['TMPDIR', 'TEMP']) process.env[name] = folder
  process.env.XDG_STATE_HOME = join(folder, 'state')
  return () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
}
