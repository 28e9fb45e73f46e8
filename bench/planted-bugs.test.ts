import { execFileSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const root = join(import.meta.dirname, '..')

test.each(['corpus/planted-bugs', 'corpus/blind-bugs'])('every patch in %s still applies', (folder) => {
  const patches = readdirSync(join(root, folder)).filter((file) => file.endsWith('.patch'))
  expect(patches.length).toBeGreaterThanOrEqual(30)
  for (const patch of patches) execFileSync('git', ['apply', '--check', join(folder, patch)], { cwd: root })
})
