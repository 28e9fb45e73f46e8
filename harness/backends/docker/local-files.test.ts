import { execFileSync } from 'node:child_process'
import { chmodSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { UsageError } from '../../base/errors.ts'
import { listLocalFiles } from './local-files.ts'

const folder = createTestFolder()
const key = join(folder, 'key')
writeFileSync(key, 'key')
chmodSync(key, 0o600)
const { uid, gid } = statSync(key)
const usual = { isWritable: false, isRootless: false }

describe.skipIf(process.platform === 'win32')('local files', () => {
  test.each([
    ['linux', { mode: 0o600, uid, gid }],
    ['darwin', { mode: 0o644 }],
    ['win32', { mode: 0o755 }],
  ] as const)('on %s, a private file is copied with the permissions %o', async (platform, rights) => {
    const { entries } = await listLocalFiles(folder, { ...usual, platform })
    expect(entries[1]?.header).toMatchObject({ name: './key', ...rights })
  })

  test('a pipe is skipped inside a folder, and rejected on its own', async () => {
    execFileSync('mkfifo', [join(folder, 'pipe')])
    const { entries, leftOut } = await listLocalFiles(folder, usual)
    expect([entries.length, leftOut]).toEqual([2, [expect.stringMatching(/pipe$/)]])
    await expect(listLocalFiles(leftOut[0]!, usual)).rejects.toThrow(/expected a file or a folder$/)
  })

  test('a huge folder is refused before anything is sent', async () => {
    truncateSync(key, 3 * 2 ** 30)
    const listed = listLocalFiles(folder, usual)
    await expect(listed).rejects.toThrow(UsageError)
    await expect(listed).rejects.toThrow(/at most 2GB/)
  })
})
