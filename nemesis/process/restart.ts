/**
 * Restarts nodes under load. `rolling` restarts one node at a time and waits after each until the system serves
 * requests again, as in a rolling update. Vendors treat that as normal operation, so any violation is a bug. `together`
 * restarts all targets at once.
 */
import { z } from 'zod'
import { type Cluster, planTargets, targets } from '../../harness/index.ts'
import {
  buildEvidenceFromCount,
  checkProcessesRunning,
  defineNodeFault,
  readPids,
  startNodes,
} from '../shared/nodes.ts'

const GRACE_MS = 10_000
/** How long a rolling restart waits for the system to serve before it restarts the next node. */
const READY_TIMEOUT_MS = 10_000

export default defineNodeFault({
  summary: 'restarts nodes one after the other, or all at once',
  schema: z.strictObject({
    targets,
    order: z.enum(['rolling', 'together']).default('rolling'),
    /** `stop`: SIGTERM, and SIGKILL after the grace period; `kill`: SIGKILL. */
    by: z.enum(['stop', 'kill']).default('stop'),
  }),
  needs: ['processes'],
  acts: 'node',
  evidence: 'every node runs as a new process',
  plan: (topology, random, nth) => {
    const by = random.pick(['stop', 'kill'] as const)
    // The first episode is a rolling restart of all nodes, the most common case in production.
    if (nth === 0) return { targets: 'all', order: 'rolling', by: 'stop' } as const
    const order = random.pick(['rolling', 'together'] as const)
    return { targets: planTargets(topology, random, nth, 'all'), order, by }
  },
  async inject(cluster, nodes, { order, by }) {
    const before = await readPids(cluster, nodes)
    const served: (boolean | null)[] = []
    for (const step of order === 'rolling' ? nodes.map((name) => [name]) : [nodes]) {
      if (by === 'kill') await cluster.processes.kill(step)
      else await cluster.processes.terminate(step, GRACE_MS)
      await cluster.processes.start(step)
      served.push(await awaitService(cluster))
    }
    return { before, served }
  },
  async observe(cluster, { targets, done: { before, served } }) {
    const pids = await readPids(cluster, targets)
    const restarted = pids.filter((pid, index) => pid !== null && pid !== before[index]).length
    const servedCount = served.filter(Boolean).length
    const description = `nodes run as a new process; the system served again after ${servedCount} of ${served.length} steps`
    return buildEvidenceFromCount(restarted, targets, description, { pids })
  },
  heal: startNodes,
  healed: checkProcessesRunning,
})

/**
 * Waits for the system to become ready, and returns whether it did. Returns null if the system has no readiness check.
 * A timeout does not throw, because another active fault may be the cause.
 */
const awaitService = async (cluster: Cluster): Promise<boolean | null> => {
  if (cluster.awaitReady === undefined) return null
  return cluster.awaitReady(READY_TIMEOUT_MS, new AbortController().signal).then(
    () => true,
    () => false,
  )
}
