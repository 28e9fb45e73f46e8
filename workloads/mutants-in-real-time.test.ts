/**
 * The mutants of `mutants.test.ts` in real time. Some runs wait minutes for work that never ends, so all rows start at once, and
 * only their main phases take turns.
 */
import { beforeAll, expect, test } from 'vitest'
import { rows, type StoreRunner, testRow } from './testing/mutants/table.ts'
import { runStore } from './testing/whole-run.ts'

/** The number of runs whose clients are busy at a time. More would delay the calls. */
const BUSY_RUNS = 16
/** A race depends on the timers of the host, so a mutant gets several runs. A correct store must pass its only one. */
const SEEDS = 4
/** These rows wait longest, so they go first. */
const SLOW_ROWS = /^(workflows|lock|job-queue|read-write:)/

const results = new Map<string, ReturnType<typeof testRow>>()

beforeAll(() => {
  const waiting: (() => void)[] = []
  let free = BUSY_RUNS
  const createRunner =
    (isUrgent: boolean): StoreRunner =>
    async (run) => {
      if (free-- <= 0)
        await new Promise<void>((resolve) => waiting[isUrgent ? 'unshift' : 'push'](resolve))
      const onQuiet = (): void => {
        free++
        waiting.shift()?.()
      }
      return runStore({ ...run, time: 'real', onQuiet })
    }
  for (const row of rows)
    results.set(row.name, testRow(row, createRunner(SLOW_ROWS.test(row.name)), SEEDS))
})

test.each(rows)(
  '$name: the correct store passes, and each mutant breaks its rule',
  { timeout: 1_200_000 },
  async ({ name }) => {
    const { caught, problems } = await results.get(name)!
    expect(problems).toEqual([])
    expect(caught).not.toEqual([])
  },
)
