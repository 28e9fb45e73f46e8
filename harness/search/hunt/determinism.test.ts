/** The same seed and the same code give the same run, byte for byte: here and in another process. */
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'
import { computeRunDigests } from '../../testing/digests.ts'

const simulated = [...(await loadCatalog()).systems.values()].filter(({ program }) => program)
/** Seeds take turns among the systems, so each system runs once. */
const seeds = simulated.map((_, nth) => nth + 1)
const file = join(import.meta.dirname, '../../testing/digests.ts')

// The reverse order exposes state that leaks between runs.
test('every simulated system gives the same run in another process, with the runs in reverse order', async () => {
  const reversed = seeds.toReversed().map(String)
  const { stdout } = await execa('node', ['--import', 'tsx', file, ...reversed])
  const here = await computeRunDigests(seeds)
  expect(new Set(Object.values(here)).size).toBe(seeds.length)
  expect(JSON.parse(stdout)).toEqual(here)
})
