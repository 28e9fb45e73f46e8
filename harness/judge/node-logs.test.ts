import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { scanLogFolder } from './node-logs.ts'

let folder: string
beforeEach(() => {
  folder = createTestFolder()
})

test('a panic is reported with its node and line, without the timestamp', () => {
  writeFileSync(join(folder, 'n1.log'), '2026-11-21T10:00:00.000000000Z ready to serve\n')
  writeFileSync(
    join(folder, 'n2.log'),
    '2026-11-21T10:00:00.000000000Z started\n2026-11-21T10:00:01.000000000Z panic: index out of range\n',
  )
  expect(scanLogFolder(folder, unlimited)).toEqual([
    'panic: 1 line in the logs; first n2, n2.log:2: panic: index out of range',
  ])
})

test('harmless logs, other files and missing logs give no notes', () => {
  writeFileSync(join(folder, 'n1.log'), '1.5 panic is a word that people write\n')
  writeFileSync(join(folder, 'notes.txt'), '1.5 panic: not a log\n')
  expect(scanLogFolder(folder, unlimited)).toEqual([])
  expect(scanLogFolder(join(folder, 'absent'), unlimited)).toEqual([])
})
