/** A known bug of Redis, on the version that has it and on one of a later Debian release. */

import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { beforeAll, expect, test } from 'vitest'
import type { RunRecord } from '../../results/contracts/run.ts'
import { pathInPackage } from '../base/version.ts'

const store = mkdtempSync(join(tmpdir(), 'schism-known-bug-'))

const schism = async (...words: readonly string[]) => {
  const command = [pathInPackage('bin/schism.mjs'), ...words, '--store', store, '--json']
  const { exitCode, stdout } = await execa('node', command, { reject: false })
  return { exitCode, document: JSON.parse(stdout) }
}

const replay = async (...more: readonly string[]) => {
  const { exitCode } = await schism('replay', 'redis-entries-read-unknown', ...more)
  const run: RunRecord = JSON.parse(readFileSync(join(store, 'latest/run.json'), 'utf8'))
  return { exitCode, id: run.id, image: run.environment.image }
}

let affected: Awaited<ReturnType<typeof replay>>
let control: typeof affected
beforeAll(async () => {
  affected = await replay()
  control = await replay('--control')
})

test('a known bug shows on the version that has it, and not on a later one', () => {
  expect([affected.exitCode, control.exitCode]).toEqual([1, 0])
})

// A list is in the order of the user, so the later version can stand for an older build without the bug.
test.each(['versions', 'images'])('bisect --%s names the build that has the bug', async (way) => {
  const [good, bad] = way === 'images' ? [control.image, affected.image] : ['8.0.2', '7.0.15']
  expect(await schism('bisect', affected.id, `--${way}`, `${good},${bad}`)).toMatchObject({
    exitCode: 0,
    document: { lastGood: { name: good }, firstBad: [{ name: bad }] },
  })
})
