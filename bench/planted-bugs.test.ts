import { execFileSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const folder = join(import.meta.dirname, '../corpus/planted-bugs')

test('the patch of every planted bug still applies', () => {
  const patches = readdirSync(folder).map((file) => join(folder, file))
  expect(patches.length).toBeGreaterThan(40)
  for (const patch of patches)
    execFileSync('git', ['apply', '--check', patch], { cwd: join(folder, '..', '..') })
})
