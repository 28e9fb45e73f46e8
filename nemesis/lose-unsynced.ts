/**
 * Simulates a power failure: kills the processes of some nodes and discards what they had written but not synced. A system
 * that acknowledges before it syncs loses acknowledged writes here and only here, because a kill keeps what the kernel had
 * accepted. Replication alone does not survive it on all nodes at once.
 *
 * Limits: the kernel itself writes out what is older than about 30 s, so that may be kept; single pages are whole or
 * absent, never torn; and synced data is always kept, as with a disk that does not lie.
 */
import { planTargets } from '../harness/index.ts'
import { checkDisksHealed } from './shared/disks.ts'
import { checkGone, defineNodeFault, startNodes, targetsOnly } from './shared/nodes.ts'

export default defineNodeFault({
  summary: 'simulates a power failure: kills nodes and discards data that was not synced to disk',
  schema: targetsOnly,
  needs: ['processes', 'volume'],
  harm: 'tears-data',
  acts: 'node',
  weight: 4,
  evidence: 'an unsynced test file is lost, a synced one is kept; the process is gone',
  // All nodes come first: a majority that keeps its data would restore the others.
  plan: (topology, random, nth) => ({
    targets: nth === 0 ? 'all' : planTargets(topology, random, nth, 'all'),
  }),
  async inject(cluster, nodes) {
    await cluster.processes.kill(nodes)
    const losses = await cluster.disks.loseUnsynced(nodes)
    return { losses: losses.map((loss) => ({ ...loss })) }
  },
  async observe(cluster, injection) {
    const {
      done: { losses },
      targets: { length },
    } = injection
    const gone = await checkGone(cluster, injection)
    const lost = losses.filter(({ lostUnsynced }) => lostUnsynced).length
    const kept = losses.filter(({ keptSynced }) => keptSynced).length
    const files = losses.reduce((sum, { filesBack }) => sum + filesBack, 0)
    const bytes = losses.reduce((sum, { bytesBack }) => sum + bytesBack, 0)
    return {
      held: gone.held && lost === length && kept === length,
      summary:
        `${gone.summary}; an unsynced test file was lost on ${lost}, a synced one kept on ${kept}; ` +
        `${files} files lost ${bytes} bytes`,
    }
  },
  heal: startNodes,
  healed: checkDisksHealed,
})
