/**
 * Fills the file systems that hold the data folders. If the system frees space, say by deleting an old log segment, it
 * can reuse that space. Healing frees the disks and restarts any nodes that exited.
 */
import {
  checkDisksHealed,
  chooseNodesWithDisks,
  findNodesByWriteOutcome,
  planDiskTargets,
  remarkOnIdleDisks,
} from '../shared/disks.ts'
import { buildEvidenceFromCount, defineNodeFault, startNodes, targetsOnly } from '../shared/nodes.ts'

export default defineNodeFault({
  summary: 'fills the disks of nodes (ENOSPC)',
  schema: targetsOnly,
  needs: ['processes', 'volume'],
  harm: 'may-end-targets',
  effects: { diskError: 'full' },
  evidence: 'a test write fails with ENOSPC; after healing, it succeeds',
  plan: (topology, random, nth) => ({ targets: planDiskTargets(topology, random, nth, 'minority') }),
  choose: chooseNodesWithDisks,
  async inject(cluster, targets) {
    await cluster.disks.fill(targets)
  },
  async observe(cluster, { targets }) {
    const { length } = await findNodesByWriteOutcome(cluster, targets, ['ENOSPC'])
    return buildEvidenceFromCount(length, targets, 'disks have no space left')
  },
  mayMiss: true,
  remark: remarkOnIdleDisks('refused'),
  async heal(cluster) {
    await cluster.disks.empty()
    await startNodes(cluster)
  },
  healed: checkDisksHealed,
})
