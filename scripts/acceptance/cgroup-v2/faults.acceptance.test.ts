/** Injects each fault that containers have into etcd. `main.ts` runs this on cgroup v2. */
import { expect, test } from 'vitest'
import { testableAbilities } from '../../../harness/backends/docker/abilities.ts'
import { listRequiredAbilities } from '../../../harness/backends/needs.ts'
import { loadCatalog } from '../../../harness/base/catalog.ts'
import { random } from '../../../harness/base/random.ts'
import { hasPossiblePlan } from '../../../harness/run/schedule/generate.ts'
import { randomSchedules } from '../../../harness/run/schedule/testing/random-schedules.ts'
import { buildTopology } from '../../../harness/run/schedule/topology.ts'

const NODES = 3
const catalog = await loadCatalog()
const topology = buildTopology(catalog.systems.get('etcd')!, NODES)

const faults = new Map(
  [...catalog.faults].filter(([name, fault]) => {
    if (!hasPossiblePlan(fault, topology)) return false
    const episodes = [{ at: 0, for: 1, fault: name, plan: fault.plan(topology, random(0), 0) }]
    const needs = Object.values(listRequiredAbilities({ episodes }, catalog.faults)).flat()
    return needs.every((ability) => testableAbilities.includes(ability))
  }),
)

test('each fault of containers has evidence of its effect and its heal, and leaves nothing behind', async () => {
  const names = [...faults.keys()]
  expect(names).toEqual(expect.arrayContaining(['pause', 'cpu', 'memory', 'disk-slow']))
  const outcomes = await randomSchedules({
    catalog: { ...catalog, faults },
    system: 'etcd',
    nodes: NODES,
    schedules: names,
    seed: 1,
    secondsEach: 4,
    say: (line) => console.log(`  ${line}`),
  })
  const problems = outcomes.flatMap(({ faults, episodes, problems }) =>
    [...problems, ...(episodes.length === 0 ? ['no episode'] : [])].map((problem) => `${faults}: ${problem}`),
  )
  expect(problems).toEqual([])
})
