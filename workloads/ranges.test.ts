/** Every numeric workload option must give a working run at both its minimum and its maximum. */

import { expect, test } from 'vitest'
import { formatOption } from '../checkers/core/options.ts'
import { loadCatalog } from '../harness/base/catalog.ts'
import { planRun } from '../harness/run/plan.ts'
import { simulateRun } from '../harness/testing/trials.ts'
import { listErrorReasons } from '../results/contracts/outcome.ts'

const catalog = await loadCatalog()
const simulated = [...catalog.systems].filter(([, { program }]) => program !== undefined)

const extremes = [...catalog.workloads].flatMap(([workload, { client, options }]) => {
  const candidates = simulated.filter(([, { clients }]) => client in clients).map(([name]) => name)
  const system = candidates.includes('raft') ? 'raft' : candidates[0]
  if (system === undefined) return []
  return Object.entries(options).flatMap(([name, option]) =>
    'min' in option ? [option.min, option.max].map((value) => ({ workload, name, value, system })) : [],
  )
})

test.each(extremes)(
  'the workload $workload runs without errors with its option $name at the extreme value $value',
  async ({ workload, name, value, system }) => {
    const options = { [name]: formatOption(catalog.workloads.get(workload)!.options[name]!, value) }
    // The options of a workload do not depend on the size of the cluster.
    const nodes = catalog.systems.get(system)!.sizes.allowed.find((size) => size > 1) ?? 1
    const request = { system, workload, options, nodes, seed: 1, timeLimitS: 1, rate: 50 }
    const { simulated, proofs } = await simulateRun(planRun({ ...request, backend: 'sim' }, catalog))
    expect(listErrorReasons(simulated.verdict)).toEqual([])
    // Without time for replicas to catch up, these two workloads demand more than their systems promise.
    const isTooStrict = ['files stale-ms', 'sessions settle'].includes(`${workload} ${name}`) && value === 0
    if (!isTooStrict) expect(proofs).toEqual([])
  },
)
