/** The same seed and the same code give the same run, byte for byte: here and in two other processes. */
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'
import { computeRunDigests } from '../../testing/digests.ts'

const simulated = [...(await loadCatalog()).systems.values()].filter(({ program }) => program)
/** Seeds take turns among the systems, so each system runs once. */
const SEEDS = simulated.length
const file = join(import.meta.dirname, '../../testing/digests.ts')

/**
 * Computes the digests of some seeds in another process. The order of runs differs there, which exposes state leaking
 * between runs.
 */
const elsewhere = async (...seeds: readonly [from: number, to: number, step: number]) => {
  const { stdout } = await execa('node', ['--import', 'tsx', file, ...seeds.map(String)])
  return JSON.parse(stdout) as Readonly<Record<number, string>>
}

test(`${SEEDS} seeds across all systems give the same runs when split between two other processes`, async () => {
  const [odd, even] = await Promise.all([elsewhere(1, SEEDS, 2), elsewhere(2, SEEDS, 2)])
  const here = await computeRunDigests(1, SEEDS, 1)
  expect(Object.keys(here)).toHaveLength(SEEDS)
  expect(new Set(Object.values(here)).size).toBe(SEEDS)
  expect({ ...odd, ...even }).toEqual(here)
})
