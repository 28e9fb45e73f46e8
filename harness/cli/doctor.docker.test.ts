/** What `schism doctor` prints when a container engine is available. */
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { jsonOutputSchemas } from '../../results/archive/documents.ts'
import { testableAbilities } from '../backends/docker/abilities.ts'

const bin = join(import.meta.dirname, '..', '..', 'bin', 'schism.mjs')

test('doctor connects to a container, and sees the effect of each kind of fault', async () => {
  const { stdout } = await execa('node', [bin, 'doctor', '--json'], { reject: false })
  const document = JSON.parse(stdout)
  expect(jsonOutputSchemas.doctor!.parse(document)).toEqual(document)
  for (const name of ['clients', ...testableAbilities])
    expect(document.support).toContainEqual(expect.objectContaining({ name, state: 'ok' }))
  expect(document.support.find(({ name }) => name === 'builds')?.state).toMatch(/ok|limited/)
})

test('doctor misses the docker command, although the images are built', async () => {
  const { stdout, exitCode } = await execa(process.execPath, [bin, 'doctor', '--json'], {
    env: { PATH: '' },
    reject: false,
  })
  const says = expect.stringContaining('docker, which is not on the PATH')
  expect(JSON.parse(stdout).support).toContainEqual({ name: 'builds', state: 'missing', says })
  expect(exitCode).toBe(253)
})
