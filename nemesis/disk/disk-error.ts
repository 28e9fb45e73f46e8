/**
 * Makes every read and write in the data folders of some nodes fail with EIO while their processes keep running. Some
 * systems exit, some reject every write, and some keep serving from memory and acknowledge writes that they cannot
 * persist. Healing kills the nodes, remounts their file systems and restarts them. Data that was not synced when the
 * disk failed is lost.
 */
import type { ClusterWith } from '../../harness/index.ts'
import {
  checkDisksHealed,
  chooseNodesWithDisks,
  findNodesByWriteOutcome,
  planDiskTargets,
  remarkOnIdleDisks,
} from '../shared/disks.ts'
import { buildEvidenceFromCount, defineNodeFault, listNodeNames, targetsOnly } from '../shared/nodes.ts'

/**
 * A disk repair is retried because it fails if the node is restarted meanwhile: the node keeps the file system busy.
 */
const MAX_REPAIR_ATTEMPTS = 3

export default defineNodeFault({
  summary: 'makes every disk access fail with an I/O error (EIO)',
  schema: targetsOnly,
  needs: ['processes', 'volume'],
  harm: 'tears-data',
  effects: { diskError: 'broken' },
  acts: 'node',
  evidence: 'a test write fails with EIO; after healing, it succeeds and the node runs',
  plan: (topology, random, nth) => ({ targets: planDiskTargets(topology, random, nth, 'minority') }),
  choose: chooseNodesWithDisks,
  async inject(cluster, targets) {
    await cluster.disks.fail(targets)
  },
  observe: async (cluster, { targets }) =>
    buildEvidenceFromCount((await findFailing(cluster, targets)).length, targets, 'disks fail with EIO'),
  mayMiss: true,
  remark: remarkOnIdleDisks('refused'),
  async heal(cluster) {
    for (let repair = 1; repair <= MAX_REPAIR_ATTEMPTS; repair++) {
      const failing = await findFailing(cluster, listNodeNames(cluster))
      if (failing.length === 0) break
      await cluster.processes.kill(failing)
      await cluster.disks.repair(failing)
    }
    await cluster.processes.start(listNodeNames(cluster))
  },
  healed: checkDisksHealed,
})

/**
 * Returns the nodes whose disk needs a repair. This includes unmounted disks, which an interrupted repair leaves
 * behind.
 */
const findFailing = (cluster: ClusterWith<'disks'>, nodes: readonly string[]): Promise<readonly string[]> =>
  findNodesByWriteOutcome(cluster, nodes, ['EIO', 'unmounted'])
