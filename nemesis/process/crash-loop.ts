/**
 * Kills and restarts some nodes again and again until healed, like a supervisor whose process keeps crashing. That
 * interrupts recovery itself, at a different point each time. An error in the loop is reported when the fault is
 * healed.
 */
import { z } from 'zod'
import { type ClusterWith, type Processes, planTargets, targets } from '../../harness/index.ts'
import { buildEvidenceFromCount, defineNodeFault, readPids, startNodes } from '../shared/nodes.ts'

interface CrashLoop {
  crashes: number
  error?: unknown
  readonly stop: AbortController
  ended?: Promise<void>
}

/** The most recent loop of each cluster, keyed by `cluster.processes`. */
const loops = new WeakMap<Processes, CrashLoop>()

/** How long a node must stay up after healing to show that the loop has stopped. */
const MIN_UPTIME_MS = 200

export default defineNodeFault({
  summary: 'kills and restarts nodes repeatedly',
  schema: z.strictObject({
    targets,
    /** The time between two kills. */
    periodMs: z.number().int().min(100).max(60_000).default(1000),
  }),
  needs: ['processes'],
  acts: 'node',
  evidence: 'number of kills and restarts; after healing, the node keeps running',
  plan: (topology, random, nth) => ({
    targets: planTargets(topology, random, nth, 'minority'),
    periodMs: random.pick([300, 700, 1500, 3000]),
  }),
  async inject(cluster, nodes, { periodMs }) {
    await stopLoop(cluster)
    const loop: CrashLoop = { crashes: 0, stop: new AbortController() }
    loops.set(cluster.processes, loop)
    const before = await readPids(cluster, nodes)
    loop.ended = crashRepeatedly(loop, cluster, nodes, periodMs)
    return { before, periodMs }
  },
  async observe(cluster, { targets, done: { before, periodMs } }) {
    const { crashes, error } = loops.get(cluster.processes)!
    if (error !== undefined) throw error
    const now = await readPids(cluster, targets)
    const changed = now.filter((pid, index) => pid !== before[index]).length
    const description = `processes were killed, again every ${periodMs} ms`
    const { held, summary } = buildEvidenceFromCount(changed, targets, description)
    return { held: held && crashes > 0, summary }
  },
  async heal(cluster) {
    await stopLoop(cluster)
    await startNodes(cluster)
  },
  async healed(cluster, { targets }) {
    const { crashes = 0, error } = loops.get(cluster.processes) ?? {}
    if (error !== undefined) throw error
    const before = await readPids(cluster, targets)
    await cluster.sleep(MIN_UPTIME_MS)
    const now = await readPids(cluster, targets)
    const stillRunning = now.filter((pid, index) => pid !== null && pid === before[index]).length
    return buildEvidenceFromCount(stillRunning, targets, `processes keep running, after ${crashes} kills`)
  },
})

const crashRepeatedly = async (
  loop: CrashLoop,
  cluster: ClusterWith<'processes'>,
  nodes: readonly string[],
  periodMs: number,
): Promise<void> => {
  const { signal } = loop.stop
  try {
    while (!signal.aborted) {
      const period = cluster.sleep(periodMs, signal)
      await cluster.processes.kill(nodes)
      loop.crashes++
      await cluster.processes.start(nodes)
      await period
    }
  } catch (error) {
    loop.error = error
  }
}

const stopLoop = async ({ processes }: ClusterWith<'processes'>): Promise<void> => {
  const loop = loops.get(processes)
  loop?.stop.abort()
  await loop?.ended
}
