import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readRegularFile } from './regular-file.ts'
import { createTestFolder } from './testing/folders.ts'

test('a link below the root cannot lead to a file outside it, but the root may be a link', () => {
  const folder = createTestFolder()
  for (const name of ['node/plain', 'host']) {
    mkdirSync(join(folder, name), { recursive: true })
    writeFileSync(join(folder, name, 'file'), name)
  }
  const root = join(folder, 'root')
  symlinkSync(join(folder, 'node'), root, 'junction')
  symlinkSync(join(folder, 'host'), join(root, 'link'), 'junction')
  expect(`${readRegularFile(join(root, 'plain/file'), { root })}`).toBe('node/plain')
  expect(() => readRegularFile(join(root, 'link/file'), { root })).toThrow('a symbolic link')
})
