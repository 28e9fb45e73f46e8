/**
 * Kills every process of some nodes at once. Completed writes survive, because the page cache outlives the process. So
 * this fault finds data that was never written, while `lose-unsynced` finds data that was never synced.
 */
import { planTargets } from '../../harness/index.ts'
import { checkProcessesGone, checkProcessesRunning, defineNodeFault, startNodes, targetsOnly } from '../shared/nodes.ts'

export default defineNodeFault({
  summary: 'kills processes (SIGKILL) and restarts them with their data',
  schema: targetsOnly,
  needs: ['processes'],
  acts: 'node',
  weight: 12,
  evidence: 'the process is gone; after healing, a new one runs',
  plan: (topology, random, nth) => ({ targets: planTargets(topology, random, nth, 'all') }),
  async inject(cluster, targets) {
    await cluster.processes.kill(targets)
  },
  observe: checkProcessesGone,
  heal: startNodes,
  healed: checkProcessesRunning,
})
