/**
 * Computes a digest of each simulated run, covering its history, its executed fault schedule and its verdict. As a script,
 * `digests.ts SEED…` runs those seeds and prints their digests.
 */
import { createHash } from 'node:crypto'
import { pathToFileURL } from 'node:url'
import { loadCatalog } from '../base/catalog.ts'
import { runInMemory } from '../run/simulate.ts'
import { drawRun } from '../search/hunt/draw.ts'

/** Simulated seconds per run: long enough to inject and heal faults, short enough that 200 runs take only seconds. */
const TIME_LIMIT_S = 2

/** Returns the digests of the runs with these seeds. The seed also selects the simulated system. */
export const computeRunDigests = async (
  seeds: readonly number[],
): Promise<Readonly<Record<number, string>>> => {
  const catalog = await loadCatalog()
  const systems = [...catalog.systems].flatMap(([name, { program }]) =>
    program === undefined ? [] : [name],
  )
  const digests: Record<number, string> = {}
  for (const seed of seeds) {
    const system = systems[seed % systems.length]!
    const hunt = { system, backend: 'sim', options: {}, timeLimitS: TIME_LIMIT_S } as const
    const { history, executed, verdict } = await runInMemory(drawRun(hunt, seed, catalog), catalog)
    const text = JSON.stringify([[...history], executed.executed, { ...verdict, input: '' }])
    digests[seed] = `${system} ${createHash('sha256').update(text).digest('hex')}`
  }
  return digests
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  const seeds = process.argv.slice(2).map(Number)
  console.log(JSON.stringify(await computeRunDigests(seeds)))
}
