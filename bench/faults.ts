/**
 * Measures how long each fault takes to inject on a five-member etcd: the median and the maximum of twenty injections.
 * Faults are planned from seeds, as in a run, and healed after each injection. The time includes asking the system for
 * its leader.
 *
 *   npm run bench -- faults [FAULT...]
 */

import type { Json } from '../checkers/shared/fault-events.ts'
import type { RunningCluster } from '../harness/backends/cluster.ts'
import { loadCatalog } from '../harness/base/catalog.ts'
import { monotonicMs } from '../harness/base/clock.ts'
import { messageOf } from '../harness/base/errors.ts'
import { random } from '../harness/base/random.ts'
import { SUPERVISOR_ABILITIES } from '../harness/plugin/capabilities/abilities.ts'
import type { Fault } from '../harness/plugin/fault.ts'
import type { Topology } from '../harness/plugin/topology.ts'
import { buildTopology } from '../harness/run/schedule/topology.ts'
import { neverAbortedSignal, withCluster } from './cluster.ts'
import { formatTable, median } from './measure.ts'

const NODES = 5
const ROUNDS = 20
const READY_MS = 120_000

const main = async (): Promise<void> => {
  const { systems, faults } = await loadCatalog()
  const requested = process.argv.slice(2).filter((argument) => faults.has(argument))
  const inContainers = (name: string): boolean =>
    !faults.get(name)!.needs.some((need) => SUPERVISOR_ABILITIES.includes(need))
  const names = requested.length > 0 ? requested : [...faults.keys()].filter(inContainers)
  const system = systems.get('etcd')!
  const topology = buildTopology(system, NODES)
  const needs = Object.fromEntries(names.map((name) => [name, listNeeds(faults.get(name)!, topology)]))
  await withCluster('etcd', system, NODES, needs, async (cluster) => {
    const rows: (number | string)[][] = []
    for (const name of names) rows.push([name, ...(await timeFault(cluster, faults.get(name)!, topology))])
    console.log(formatTable(['fault', 'median ms', 'slowest ms', 'healed ms', 'rounds'], rows))
  })
}

const generatePlans = (fault: Fault, topology: Topology): readonly Json[] =>
  Array.from({ length: ROUNDS }, (_, round) => fault.plan(topology, random(round), round))

/** Lists the cluster features that a fault and its generated plans require. */
const listNeeds = (fault: Fault, topology: Topology): Fault['needs'] => [
  ...fault.needs,
  ...generatePlans(fault, topology).flatMap((plan) => fault.needsFor?.(plan) ?? []),
]

const timeFault = async (cluster: RunningCluster, fault: Fault, topology: Topology): Promise<(number | string)[]> => {
  const installs: number[] = []
  const heals: number[] = []
  try {
    for (const plan of generatePlans(fault, topology)) {
      const began = monotonicMs()
      try {
        await fault.inject(cluster, plan)
        installs.push(monotonicMs() - began)
      } finally {
        const healing = monotonicMs()
        await fault.heal(cluster)
        heals.push(monotonicMs() - healing)
      }
      await cluster.awaitReady(READY_MS, neverAbortedSignal)
    }
    return [median(installs), Math.max(...installs), median(heals), installs.length]
  } catch (error) {
    return ['-', '-', '-', messageOf(error).slice(0, 60)]
  }
}

await main()
