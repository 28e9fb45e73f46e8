/**
 * Makes the disks of some nodes fail: from one moment on every read and write of the data folders ends with EIO, while the
 * processes run. Some systems stop, some answer every write with an error, and some go on from memory and acknowledge what
 * they cannot keep. Healing kills the nodes, mounts their file systems again and starts them; what was not synced when the
 * disk failed is lost.
 */
import { type ClusterWith, planTargets } from '../harness/index.ts'
import { checkDisksHealed, findNodesByWrite } from './shared/disks.ts'
import { countEvidence, defineNodeFault, nodeNames, targetsOnly } from './shared/nodes.ts'

/** A repair is tried again when something started the node meanwhile, which then holds its broken file system. */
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

/** An unmounted disk is one whose repair failed half-way. */
const findFailing = (
  cluster: ClusterWith<'disks'>,
  nodes: readonly string[],
): Promise<readonly string[]> => findNodesByWrite(cluster, nodes, ['EIO', 'unmounted'])
