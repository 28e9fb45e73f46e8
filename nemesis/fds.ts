/**
 * Lets the processes of some nodes open only a few more files than they have open, so that they accept no connection and
 * roll no log. It lowers their soft limit, like a wrong setting by an administrator; a process that starts later has the
 * usual limit. Healing restarts nodes that ended for lack of files.
 */
import { z } from 'zod'
import { type ClusterWith, planTargets, targets } from '../harness/index.ts'
import { countEvidence, defineNodeFault, startNodes } from './shared/nodes.ts'

export default defineNodeFault({
  summary: 'limits the number of open files',
  schema: z.strictObject({
    targets,
    /** How many files more than now each process may open. */
    spare: z.number().int().min(0).max(100_000),
  }),
  needs: ['fds', 'processes'],
  harm: 'may-end-targets',
  // A system may end for lack of files.
  acts: 'node',
  evidence: 'the main process’s limit and number of open files, read from the kernel',
  plan: (topology, random, nth) => ({
    targets: planTargets(topology, random, nth, 'minority'),
    spare: random.pick([0, 1, 5]),
  }),
  /** @returns the limits of the main processes before and after */
  async inject(cluster, nodes, { spare }) {
    const before = await readLimits(cluster, nodes)
    await cluster.resources.limitFds(nodes, spare)
    return { before, limits: await readLimits(cluster, nodes) }
  },
  async observe(cluster, { targets, done: { before, limits } }) {
    const uses = await readFiles(cluster, targets)
    const limited = uses.filter(
      (use, place) =>
        use !== undefined && use.limit === limits[place] && use.limit < before[place]!,
    ).length
    const files = uses.map(
      (use, place) => `${targets[place]} ${use?.open ?? 'no'} of ${use?.limit ?? 'no'} files`,
    )
    return countEvidence(limited, targets, `nodes limited: ${files.join(', ')}`)
  },
  async heal(cluster) {
    await cluster.resources.liftFds()
    await startNodes(cluster)
  },
  async healed(cluster, { targets, done }) {
    const limits = await readLimits(cluster, targets)
    // A process that started since has its own limit, which may be any but the lowered one.
    const free = limits.filter((limit, place) => limit > done.limits[place]!).length
    return countEvidence(free, targets, `nodes may open files again: ${limits.join(', ')}`)
  },
})

const readFiles = (cluster: ClusterWith<'resources'>, nodes: readonly string[]) =>
  Promise.all(nodes.map((name) => cluster.resources.fds(name)))
const readLimits = async (cluster: ClusterWith<'resources'>, nodes: readonly string[]) =>
  (await readFiles(cluster, nodes)).map((use) => use?.limit ?? 0)
