/** Runs must not leak memory, because one process executes thousands of them. */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'
import { huntFactory, simulateSeed } from '../../testing/trials.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

/** The allowed heap growth per run, bytes. Leaking a whole run with its history would exceed it. */
const MAX_BYTES_PER_RUN = 20_000
const RUNS = 80
const BATCH = 20

test('the heap does not grow with the number of runs', async () => {
  const catalog = await loadCatalog()
  const systems = [...catalog.systems].flatMap(([name, { program }]) =>
    program === undefined ? [] : [name],
  )
  const heapAfter = async (from: number, to: number): Promise<number> => {
    for (let seed = from; seed <= to; seed++) {
      const system = systems[seed % systems.length]!
      await simulateSeed(huntFactory(system, 1)({}), seed)
    }
    collect()
    // Exclude the code spaces: the JIT keeps adding machine code for hundreds of runs, and that is not a leak.
    const data = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith('code'))
    return data.reduce((sum, { space_used_size }) => sum + space_used_size, 0)
  }
  const sizes: number[] = []
  for (let to = BATCH; to <= 2 * RUNS; to += BATCH) sizes.push(await heapAfter(to - BATCH + 1, to))
  // The first runs fill caches that stay. A single size varies by a megabyte, so compare the means of three.
  const meanUntil = (runs: number): number =>
    sizes.slice(runs / BATCH - 3, runs / BATCH).reduce((sum, size) => sum + size) / 3
  const [before, after] = [meanUntil(RUNS), meanUntil(2 * RUNS)]
  expect((after - before) / RUNS).toBeLessThan(MAX_BYTES_PER_RUN)
})
