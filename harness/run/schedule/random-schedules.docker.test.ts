import { expect, it } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'
import { randomSchedules } from './testing/random-schedules.ts'

/** The three schedules from this seed on cover link, node, clock and disk faults, some of them overlapping. */
const FIRST_SEED = 2
const SCHEDULES = 3

it('after random schedules etcd accepts writes, no fault lingers, and every episode has evidence', async () => {
  const outcomes = await randomSchedules({
    catalog: await loadCatalog(),
    system: 'etcd',
    nodes: 3,
    schedules: SCHEDULES,
    seed: FIRST_SEED,
    secondsEach: 10,
    say: (line) => console.log(`  ${line}`),
  })
  expect(outcomes.flatMap(({ seed, problems }) => problems.map((one) => `${seed}: ${one}`))).toEqual([])
  expect(outcomes.flatMap(({ episodes }) => episodes).length).toBeGreaterThanOrEqual(SCHEDULES)
  expect(outcomes.flatMap(({ recoveriesMs }) => recoveriesMs).length).toBeGreaterThan(0)
})
