import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { digestBuild } from './build-digest.ts'

test.each([
  ['src/api.py', true],
  ['node_modules/driver/index.js', true],
  ['src/ci.json', true],
  ['src/schema.txt', true],
  ['hunt.log', false],
  ['results/runs/hunts/.schism-hunts', false],
])('whether %s belongs to the build', (name, belongs) => {
  const folder = createTestFolder()
  mkdirSync(dirname(join(folder, name)), { recursive: true })
  vi.spyOn(process, 'cwd').mockReturnValue(folder)
  onTestFinished(() => void vi.restoreAllMocks())
  const digests = ['1', '2'].map((text) => {
    writeFileSync(join(folder, name), text)
    return digestBuild({}, [folder])
  })
  expect(digests[0] !== digests[1]).toBe(belongs)
})
