/**
 * Follows docs/guides/virtual-time.md: finds a stale read of etcd, looks inside the run, keeps it as a finding and
 * replays that.
 */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { readGuide, runGuideStep } from '../../../testing/guide.ts'

const folder = mkdtempSync(join(tmpdir(), 'schism-replay-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test('every command of the guide to virtual time does what the guide says', async () => {
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true })
  const bin = join(import.meta.dirname, '../../../../bin/schism.mjs')
  symlinkSync(bin, join(folder, 'node_modules/.bin/schism'))
  const steps = readGuide('guides/virtual-time.md').flatMap((section) => section.steps)
  expect(steps).toHaveLength(5)
  for (const step of steps) await runGuideStep(step, folder)
})
