import { spawnSync } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'

import { expect, test } from 'vitest'
import { HUNTS_MARK } from '../../../results/store.ts'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { digestBuild } from './build-digest.ts'
import { planProgramSandbox } from './program-sandbox.ts'

test.each([
  ['src/api.py', true],
  ['node_modules/driver/index.js', true],
  ['settings.txt', true],
  ['replay.log', true],
  ['a.out', true],
  ['state.json', true],
  ['.git/mode', true],
  [`results/runs/hunts/${HUNTS_MARK}`, false],
])('whether %s belongs to the build', (name, belongs) => {
  const folder = createTestFolder()
  const digests = [1, 2].map((version) => {
    writerIn(folder)(name, `{"version": ${version}, "outcome": "valid"}`)
    // The sandbox of a test file has no command.
    return [digestBuild({}, [folder]), digestBuild({}, [], planProgramSandbox([], folder, {}))]
  })
  expect([0, 1].map((nth) => digests[0]![nth] !== digests[1]![nth])).toEqual([belongs, belongs])
})

test.each([
  ['its working folder', 'work/mode'],
  ['an option', 'settings/mode'],
])('a file outside the project that a program reaches through %s belongs to the build', (_, name) => {
  const root = createTestFolder({ 'node/main.sh': '', 'work/mode': '', 'settings/mode': '' })
  const argv = ['../node/main.sh', `--settings=${root}/settings`]
  const digests = ['a', 'bb'].map((text) => {
    writerIn(root)(name, text)
    return digestBuild({}, [], planProgramSandbox(argv, join(root, 'work'), {}))
  })
  expect(digests[0]).not.toBe(digests[1])
})

test('the file to which a command prints does not belong to the build', () => {
  const folder = createTestFolder()
  const script = `import { digestBuild } from '${join(import.meta.dirname, '../../../dist/harness/backends/virtual-time/build-digest.js')}'
    for (const line of 'ab') console.log(line), console.error(digestBuild({}, [process.cwd()]))`
  const stdout = openSync(join(folder, 'hunt.log'), 'w')
  const { stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], {
    cwd: folder,
    stdio: ['ignore', stdout, 'pipe'],
    encoding: 'utf8',
  })
  closeSync(stdout)
  expect(stderr).toMatch(/^(\w{10,})\n\1\n$/)
})
