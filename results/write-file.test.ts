import { lstatSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from './testing/folders.ts'
import { writeUserFile } from './write-file.ts'

test('a write that fails halfway leaves the old file, and nothing else', () => {
  const folder = createTestFolder()
  const path = join(folder, 'history.jsonl')
  writeFileSync(path, 'old')
  function* chunks(): Generator<string> {
    yield 'new'
    throw new Error('the disk is full')
  }
  expect(() => writeUserFile(path, chunks())).toThrow('the disk is full')
  expect(readFileSync(path, 'utf8')).toBe('old')
  expect(readdirSync(folder)).toEqual(['history.jsonl'])
})

test.skipIf(process.platform === 'win32')('a link stays a link, and its file keeps its permissions', () => {
  const folder = createTestFolder()
  const [path, link] = [join(folder, 'file'), join(folder, 'link')]
  writeFileSync(path, 'old', { mode: 0o600 })
  symlinkSync(path, link)
  writeUserFile(link, ['a', 'b'])
  expect(readFileSync(path, 'utf8')).toBe('ab')
  expect(lstatSync(link).isSymbolicLink()).toBe(true)
  expect(statSync(path).mode & 0o777).toBe(0o600)
})
