import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { archiveArguments } from './node.ts'

const cwd = mkdtempSync(join(tmpdir(), 'schism-archive-'))
afterAll(() => rmSync(cwd, { recursive: true }))

test.each([
  ['--index-file=precious', 'x'],
  ['pre\\143ious', 'x'],
  ['a,b.c', '-a,&;b'],
])('tar takes %s and %s as names', (name, newName) => {
  writeFileSync(join(cwd, 'precious'), 'kept')
  writeFileSync(join(cwd, name), 'copied')
  const input = execFileSync('tar', archiveArguments(join(cwd, name), newName), { cwd })
  expect(execFileSync('tar', ['-xO', '--', newName], { input, encoding: 'utf8' })).toBe('copied')
  expect(readFileSync(join(cwd, 'precious'), 'utf8')).toBe('kept')
})
