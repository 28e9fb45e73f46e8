/** For tests of scripts that write to the repository, or that build it. */
import { cpSync, mkdtempSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '../setup.mjs'

/**
 * Makes a temporary stand-in for the repository, with copies of the scripts and a build that does nothing.
 * @param linked the folders that it shares with the repository
 */
export const makeClone = (...linked: readonly string[]): string => {
  const clone = mkdtempSync(join(tmpdir(), 'schism-clone-'))
  for (const name of readdirSync(join(root, 'scripts'), { recursive: true, encoding: 'utf8' }))
    if (name.endsWith('.mjs')) cpSync(join(root, 'scripts', name), join(clone, 'scripts', name))
  for (const name of linked) symlinkSync(join(root, name), join(clone, name), 'junction')
  const scripts = { build: 'exit 0', start: 'node scripts/start.mjs' }
  const manifest = { name: 'schism', bin: { schism: 'bin/schism.mjs' }, scripts }
  writeFileSync(join(clone, 'package.json'), JSON.stringify(manifest))
  return clone
}
