import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readRegularFile, readTextFile } from './regular-file.ts'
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

test('a text file may begin with a byte order mark, and one in Latin-1 is refused with that cause', () => {
  const folder = createTestFolder({ bom: '\ufeffA=ü', latin: Buffer.from('A=ü', 'latin1') })
  expect(readTextFile(join(folder, 'bom'))).toBe('A=ü')
  expect(() => readTextFile(join(folder, 'latin'))).toThrow('not UTF-8')
})
