/** Replays a finding from the simulation in containers: the same plan on the same programs, in real time. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const store = mkdtempSync(join(tmpdir(), 'schism-replay-'))
afterAll(() => rmSync(store, { recursive: true }))

test('a simulated finding replays twice in containers, and both runs give one id twice', async () => {
  // Each leader begins with the same id, so the bug does not depend on timing.
  const finding = join(root, 'corpus/findings/multi-leader/ML5')
  const asked = ['replay', finding, '--backend', 'docker', '--runs', '2', '--json']
  const { stdout, stderr } = await execa('node', [join(root, 'bin/schism.mjs'), ...asked, '--store', store], {
    reject: false,
  })
  expect(stderr).toBe('')
  const { repeated, results } = JSON.parse(stdout)
  expect([results.length, repeated.runs, repeated.violations]).toEqual([2, 2, 2])
})
