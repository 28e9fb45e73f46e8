import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { WITHOUT_ISOLATION } from '../../harness/testing/built.ts'
import { root } from '../setup.mjs'
import { makeClone } from '../suite/clone.ts'

test('the script saves the finding of a bug and the record of a correct build, and skips what it has saved', async () => {
  const clone = makeClone()
  mkdirSync(join(clone, 'bin'))
  writeFileSync(join(clone, 'bin/schism.mjs'), `await import('${pathToFileURL(join(root, 'bin/schism.mjs'))}')`)
  const words = '--budget 10m --shrink-runs 0 --seeds 1..1 --jobs 1 raft:RA11 raft:RA11 outbox:none outbox:none'.split(
    ' ',
  )
  const { stdout } = await execa('node', ['scripts/measure/findings.mjs', ...words], {
    cwd: clone,
    env: WITHOUT_ISOLATION,
  })
  expect(stdout).toMatch(/^raft RA11: \d+ runs.*\noutbox none: 1 runs, 0 violations.*$/)
  const findings = join(clone, 'corpus/findings')
  expect(existsSync(join(findings, 'raft/RA11/plan.json'))).toBe(true)
  const correct = JSON.parse(readFileSync(join(findings, 'outbox/correct.json'), 'utf8'))
  expect(correct).toMatchObject({ runs: 1, violations: 0 })
})
