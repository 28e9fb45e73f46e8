/** One process executes thousands of simulations. So a run must leave nothing behind: neither state nor memory. */
import { join } from 'node:path'
import { execa } from 'execa'
import { beforeAll, expect, test } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'

const simulated = [...(await loadCatalog()).systems].flatMap(([name, { program }]) =>
  program === undefined ? [] : [name],
)

interface Simulations {
  readonly digests: Readonly<Record<string, string>>
  readonly kept: readonly string[]
}

const script = join(import.meta.dirname, '../../testing/digests.mjs')

let first: Simulations
beforeAll(async () => {
  first = JSON.parse((await execa('node', ['--expose-gc', script, ...simulated])).stdout)
})

// The reverse order, in a process that has run other tests before, exposes state that leaks between runs.
test('every simulated system gives the same run in another process, with the runs in reverse order', async () => {
  expect(new Set(Object.values(first.digests)).size).toBe(simulated.length)
  const { computeDigests } = await import(/* @vite-ignore */ script)
  expect(await computeDigests(simulated.toReversed())).toEqual(first.digests)
})

test('no part of a run stays in memory', () => {
  // V8's caches may still point to the objects that the code saw last.
  expect(first.kept.filter((part) => !part.startsWith(`${simulated.at(-1)}:`))).toEqual([])
})
