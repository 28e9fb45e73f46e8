import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { KNOWN_FAILURES } from './known-failures.ts'
import { listParts } from './parts.ts'
import { findState, listOpenChecks, RECORDS, readRecord } from './records.ts'
import { root } from './sources.ts'
import { TESTS } from './tests.ts'

const parts = await listParts()

test.each(parts)(
  'the record of $name is complete and fresh, and has no unexpected failure',
  (part) => {
    const record = readRecord(part.name)
    const open = listOpenChecks(part, record).map(
      (check) => `${check.name}: ${findState(check, record)}`,
    )
    expect(open, `run: npm run acceptance ${part.name}`).toEqual([])
  },
)

test('every record belongs to a part', () => {
  const files = parts.map(({ name }) => `${name}.json`)
  expect(readdirSync(RECORDS).filter((file) => !files.includes(file))).toEqual([])
})

test('every known failure names a check and an issue', () => {
  const declared = Object.values(KNOWN_FAILURES).flatMap((checks) => Object.values(checks))
  const used = parts.flatMap(({ checks }) => checks.flatMap((check) => check.knownFailure ?? []))
  expect(used.toSorted()).toEqual(declared.toSorted())
  for (const reason of declared) expect(reason).toMatch(/issue \d+/)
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
