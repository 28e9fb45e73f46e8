/**
 * Injects faults into etcd. `main.ts` runs this on cgroup v2, where each takes the emulator minutes. So it has those
 * that use a control group. The test of `doctor` sees the effect of every ability.
 */
import { expect, test } from 'vitest'
import { loadCatalog } from '../../../harness/base/catalog.ts'
import { randomSchedules } from '../../../harness/run/schedule/testing/random-schedules.ts'

const NAMES = ['pause', 'memory', 'disk-slow', 'cpu']

test('each fault has evidence of its effect and its heal, and leaves nothing behind', async () => {
  const catalog = await loadCatalog()
  const outcomes = await randomSchedules({
    catalog: { ...catalog, faults: new Map(NAMES.map((name) => [name, catalog.faults.get(name)!])) },
    system: 'etcd',
    nodes: 3,
    schedules: NAMES,
    seed: 1,
    secondsEach: 4,
    say: (line) => console.log(`  ${line}`),
  })
  const problems = outcomes.flatMap(({ faults, episodes, problems }) =>
    [...problems, ...(episodes.length === 0 ? ['no episode'] : [])].map((problem) => `${faults}: ${problem}`),
  )
  expect(problems).toEqual([])
  expect(outcomes).toHaveLength(NAMES.length)
})
