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
  // Warm-up: the first runs fill caches that stay.
  const before = await heapAfter(1, RUNS)
  const after = await heapAfter(RUNS + 1, 2 * RUNS)
  expect((after - before) / RUNS).toBeLessThan(MAX_BYTES_PER_RUN)
})
