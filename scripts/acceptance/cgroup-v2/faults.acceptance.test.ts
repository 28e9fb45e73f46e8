/** Injects each fault that containers have into etcd. `main.ts` runs this on cgroup v2. */
import { expect, test } from 'vitest'
import { testableAbilities } from '../../../harness/backends/docker/abilities.ts'
import { listRequiredAbilities } from '../../../harness/backends/needs.ts'
import { loadCatalog } from '../../../harness/base/catalog.ts'
import { random } from '../../../harness/base/random.ts'
import { hasPossiblePlan } from '../../../harness/run/schedule/generate.ts'
import { randomSchedules } from '../../../harness/run/schedule/testing/random-schedules.ts'
import { buildTopology } from '../../../harness/run/schedule/topology.ts'
import { FAULT_GROUPS } from './groups.ts'

const NODES = 3
const catalog = await loadCatalog()
const topology = buildTopology(catalog.systems.get('etcd')!, NODES)

const ofContainers = [...catalog.faults].filter(([name, fault]) => {
  if (!hasPossiblePlan(fault, topology)) return false
  const episodes = [{ at: 0, for: 1, fault: name, plan: fault.plan(topology, random(0), 0) }]
  const needs = Object.values(listRequiredAbilities({ episodes }, catalog.faults)).flat()
  return needs.every((ability) => testableAbilities.includes(ability))
})

const findGroup = (name) => Object.keys(FAULT_GROUPS).find((group) => FAULT_GROUPS[group].test(name))

test.each(Object.keys(FAULT_GROUPS))('%s: each fault acts, heals, and leaves nothing behind', async (group) => {
  const faults = new Map(ofContainers.filter(([name]) => findGroup(name) === group))
  const outcomes = await randomSchedules({
    catalog: { ...catalog, faults },
    system: 'etcd',
    nodes: NODES,
    schedules: [...faults.keys()],
    seed: 1,
    secondsEach: 4,
    say: (line) => console.log(`  ${line}`),
  })
  const problems = outcomes.flatMap(({ faults, episodes, problems }) =>
    [...problems, ...(episodes.length === 0 ? ['no episode'] : [])].map((problem) => `${faults}: ${problem}`),
  )
  expect(problems).toEqual([])
  expect(faults.size).toBeGreaterThan(0)
  expect(outcomes).toHaveLength(faults.size)
})
