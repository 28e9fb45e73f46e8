/**
 * Lowers the soft limit on open files to just above what each process already has open, so that the node cannot accept
 * connections or roll its log. Processes that start later get the normal limit. Healing restarts any nodes that exited.
 */
import { z } from 'zod'
import { type ClusterWith, planTargets, targets } from '../../harness/index.ts'
import { buildEvidenceFromCount, defineNodeFault, startNodes } from '../shared/nodes.ts'

export default defineNodeFault({
  summary: 'limits the number of open files',
  schema: z.strictObject({
    targets,
    /** How many additional files each process may open. */
    spare: z.number().int().min(0).max(100_000).default(0),
  }),
  needs: ['fds', 'processes'],
  harm: 'may-end-targets',
  // `node` keeps other faults away from the same node, because a node may exit when it runs out of file descriptors.
  acts: 'node',
  evidence: 'the main process’s limit and number of open files, read from the kernel',
  plan: (topology, random, nth) => ({
    targets: planTargets(topology, random, nth, 'minority'),
    spare: random.pick([0, 1, 5]),
  }),
  /** @returns the open-file limit of each node's main process, before and after the injection */
  async inject(cluster, nodes, { spare }) {
    const before = await readLimits(cluster, nodes)
    await cluster.resources.limitFds(nodes, spare)
    return { before, limits: await readLimits(cluster, nodes) }
  },
  async observe(cluster, { targets, done: { before, limits } }) {
    const usages = await readFdUsage(cluster, targets)
    const limited = usages.filter(
      (usage, index) => usage !== undefined && usage.limit === limits[index] && usage.limit < before[index]!,
    ).length
    const files = usages.map(
      (usage, index) => `${targets[index]} ${usage?.open ?? 'no'} of ${usage?.limit ?? 'no'} files`,
    )
    return buildEvidenceFromCount(limited, targets, `nodes limited: ${files.join(', ')}`)
  },
  mayMiss: true,
  async remark({ resources }, { targets }) {
    const counts = await Promise.all(targets.map((name) => resources.countRefusedFds(name)))
    return counts.every((count) => count === 0) ? `it affected no call of ${targets.join(', ')}` : undefined
  },
  async heal(cluster) {
    await cluster.resources.liftFds()
    await startNodes(cluster)
  },
  async healed(cluster, { targets, done }) {
    const limits = await readLimits(cluster, targets)
    // A restarted process has its own limit, so accept any value above the lowered one.
    const unlimited = limits.filter((limit, index) => limit > done.limits[index]!).length
    return buildEvidenceFromCount(unlimited, targets, `nodes may open files again: ${limits.join(', ')}`)
  },
})

const readFdUsage = (cluster: ClusterWith<'resources'>, nodes: readonly string[]) =>
  Promise.all(nodes.map((name) => cluster.resources.fds(name)))
const readLimits = async (cluster: ClusterWith<'resources'>, nodes: readonly string[]) =>
  (await readFdUsage(cluster, nodes)).map((usage) => usage?.limit ?? 0)
