/** What `schism clean` and `schism doctor` print when a container engine is available. */
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { jsonOutputSchemas } from '../../results/archive/documents.ts'
import { testableAbilities } from '../backends/docker/abilities.ts'

const bin = join(import.meta.dirname, '..', '..', 'bin', 'schism.mjs')

const readDocument = async (command: string) => {
  const { stdout } = await execa('node', [bin, command, '--json'], { reject: false })
  const document = JSON.parse(stdout)
  expect(jsonOutputSchemas[command]!.parse(document)).toEqual(document)
  return document
}

test('clean --json prints a document that matches its schema', async () => {
  await readDocument('clean')
})

test('doctor connects to a container, and sees the effect of each kind of fault', async () => {
  const { support } = await readDocument('doctor')
  for (const name of ['clients', ...testableAbilities])
    expect(support).toContainEqual(expect.objectContaining({ name, state: 'ok' }))
})
