/**
 * Makes disk writes hang: each blocks in the kernel until the fault is healed, and then completes. Cached reads, the
 * clock and the network still work, so the node looks healthy to its peers until it has to write. Freezing a file
 * system flushes it first, so no data is at risk.
 */
import {
  checkDisksHealed,
  chooseNodesWithDisks,
  findNodesByWriteOutcome,
  planDiskTargets,
  remarkOnIdleDisks,
} from '../shared/disks.ts'
import { buildEvidenceFromCount, defineNodeFault, targetsOnly } from '../shared/nodes.ts'

export default defineNodeFault({
  summary: 'makes disk writes hang for a while',
  schema: targetsOnly,
  needs: ['processes', 'volume'],
  harm: 'may-end-targets',
  // `node` keeps other faults away from the same node, because a process that is blocked on its disk cannot be killed.
  acts: 'node',
  evidence: 'a test write hangs; after healing, it succeeds',
  plan: (topology, random, nth) => ({ targets: planDiskTargets(topology, random, nth, 'minority') }),
  choose: chooseNodesWithDisks,
  async inject(cluster, targets) {
    await cluster.disks.stall(targets)
  },
  async observe(cluster, { targets }) {
    const { length } = await findNodesByWriteOutcome(cluster, targets, ['waits'])
    return buildEvidenceFromCount(length, targets, 'disks block a test write')
  },
  mayMiss: true,
  remark: remarkOnIdleDisks('refused'),
  heal: async (cluster) => cluster.disks.release(),
  healed: checkDisksHealed,
})
