/**
 * Makes every read and write in the data folders of some nodes fail with EIO while their processes keep running. Some
 * systems exit, some reject every write, and some keep serving from memory and acknowledge writes that they cannot persist.
 * Healing kills the nodes, remounts their file systems and restarts them. Data that was not synced when the disk failed is
 * lost.
 */
import { type ClusterWith, planTargets } from '../harness/index.ts'
import { checkDisksHealed, findNodesByWriteOutcome } from './shared/disks.ts'
import { countEvidence, defineNodeFault, nodeNames, targetsOnly } from './shared/nodes.ts'

/** Repair attempts. A repair fails if something restarts the node meanwhile, because the node keeps the broken file system busy. */
const REPAIRS = 3

export default defineNodeFault({
  summary: 'makes every disk access fail with an I/O error (EIO)',
  schema: targetsOnly,
  needs: ['processes', 'volume'],
  harm: 'tears-data',
  acts: 'node',
  evidence: 'a test write fails with EIO; after healing, it succeeds and the node runs',
  plan: (topology, random, nth) => ({ targets: planTargets(topology, random, nth, 'minority') }),
  async inject(cluster, targets) {
    await cluster.disks.fail(targets)
  },
  observe: async (cluster, { targets }) =>
    countEvidence((await findFailing(cluster, targets)).length, targets, 'disks fail with EIO'),
  async heal(cluster) {
    for (let repair = 1; repair <= REPAIRS; repair++) {
      const failing = await findFailing(cluster, nodeNames(cluster))
      if (failing.length === 0) break
      await cluster.processes.kill(failing)
      await cluster.disks.repair(failing)
    }
    await cluster.processes.start(nodeNames(cluster))
  },
  healed: checkDisksHealed,
})

/** An unmounted disk counts as failing: its repair stopped halfway. */
const findFailing = (
  cluster: ClusterWith<'disks'>,
  nodes: readonly string[],
): Promise<readonly string[]> => findNodesByWriteOutcome(cluster, nodes, ['EIO', 'unmounted'])
