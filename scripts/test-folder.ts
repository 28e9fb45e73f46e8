/**
 * Gives all tests, and whatever they start, one temporary folder, and removes it when they are over: a process
 * that a test kills cannot remove its own.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export default (): (() => void) => {
  const folder = mkdtempSync(join(tmpdir(), 'schism-tests-'))
  process.env.TMPDIR = folder
  process.env.XDG_STATE_HOME = join(folder, 'state')
  return () => rmSync(folder, { recursive: true, force: true })
}
