import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { listParts } from './parts.ts'
import { RECORDS, readRecord } from './records.ts'
import { root } from './sources.ts'
import { TESTS } from './tests.ts'

const parts = await listParts()

// Stale and failed results block a release, not this suite. Otherwise nobody would commit a failure.
test('every record can be read, and each of its attempts names a commit', () => {
  const attempts = parts.flatMap(({ name }) => Object.values(readRecord(name)).flat())
  expect(attempts.length).toBeGreaterThan(parts.length)
  expect(attempts.filter(({ commit }) => !/^[0-9a-f]{8,}\+?$/.test(commit))).toEqual([])
})

test('every record belongs to a part', () => {
  const files = parts.map(({ name }) => `${name}.json`)
  expect(readdirSync(RECORDS).filter((file) => !files.includes(file))).toEqual([])
})

test('the run includes every container test of a real system', () => {
  const files = readdirSync(join(root, 'systems'), { recursive: true, encoding: 'utf8' })
    .map((file) => `systems/${file.replaceAll('\\', '/')}`)
    .filter((file) => /\.(acceptance|docker)\.test\.ts$/.test(file))
    .filter((file) => !file.startsWith('systems/reference/'))
  const included = TESTS.map(({ file }) => file)
  expect(files.filter((file) => !included.includes(file))).toEqual([])
  expect(included.filter((file) => !existsSync(join(root, file)))).toEqual([])
})
