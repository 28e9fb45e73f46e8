/** The same seed and the same code give the same run, byte for byte, in any process. */
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'

const simulated = [...(await loadCatalog()).systems].flatMap(([name, { program }]) =>
  program === undefined ? [] : [name],
)

const computeDigests = async (systems: readonly string[]): Promise<Record<string, string>> => {
  const script = join(import.meta.dirname, '../../testing/digests.mjs')
  return JSON.parse((await execa('node', [script, ...systems])).stdout)
}

// The reverse order exposes state that leaks between runs.
test('every simulated system gives the same run in another process, with the runs in reverse order', async () => {
  const digests = await computeDigests(simulated)
  expect(new Set(Object.values(digests)).size).toBe(simulated.length)
  expect(await computeDigests(simulated.toReversed())).toEqual(digests)
})
