/** A known bug of Redis, on the version that has it and on one of a later Debian release. */

import { execa } from 'execa'
import { expect, test } from 'vitest'
import { pathInPackage } from '../base/version.ts'

const schism = (...words: readonly string[]) =>
  execa('node', [pathInPackage('bin/schism.mjs'), ...words], { reject: false })

test('a known bug shows on the version that has it, and not on a later one', async () => {
  const affected = await schism('replay', 'redis-entries-read-unknown', '--json')
  expect(JSON.parse(affected.stdout)).toMatchObject({ results: [{ outcome: 'violation' }] })
  const control = await schism('replay', 'redis-entries-read-unknown', '--control', '--json')
  expect([affected.exitCode, control.exitCode]).toEqual([1, 0])
})
