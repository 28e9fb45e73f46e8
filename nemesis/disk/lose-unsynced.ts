/**
 * Simulates a power failure: kills the processes of some nodes and discards their unsynced writes. A system that
 * acknowledges before it syncs loses acknowledged writes here, but not under `kill`, which leaves the page cache
 * intact. Replication does not help if all nodes fail at once. The nodes do not close their connections, so a peer
 * without a timeout or a keepalive waits for ever.
 *
 * Limitations: the kernel writes back dirty pages after about 30 s, so older data may survive. In containers, a page is
 * kept or lost as a whole, never torn. Synced data always survives, as on a disk that honours fsync.
 */
import { z } from 'zod'
import { type PowerLosses, targets } from '../../harness/index.ts'
import { listUnsyncedCrashPoints } from '../shared/crash-points.ts'
import { crashState, describeLoss, rejectUnknownNodes } from '../shared/crash-states.ts'
import { checkDisksHealed, chooseNodesWithDisks, planDiskTargets } from '../shared/disks.ts'
import { checkProcessesGone, defineNodeFault, startNodes } from '../shared/nodes.ts'

export default defineNodeFault({
  summary: 'simulates a power failure: kills nodes and discards data that was not synced to disk',
  schema: z.strictObject({
    targets,
    /** The unsynced changes that survive on each node. Default: chance decides. */
    keeps: crashState.exactOptional(),
  }),
  needs: ['processes', 'volume'],
  needsFor: ({ keeps }) => (keeps === undefined ? [] : ['breakpoint']),
  refuses: rejectUnknownNodes,
  harm: 'tears-data',
  effects: { powerFailure: 'certain', failsNoCall: true },
  acts: 'node',
  weight: 4,
  evidence: 'an unsynced test file is lost, a synced one is kept; the process is gone',
  // The first episode hits all nodes, because a majority that kept its data would repair the others.
  plan: (topology, random, nth) => ({
    targets: nth === 0 ? 'all' : planDiskTargets(topology, random, nth, 'all'),
  }),
  listPoints: listUnsyncedCrashPoints,
  choose: chooseNodesWithDisks,
  async inject(cluster, nodes, { keeps }) {
    await cluster.processes.unplug?.(nodes)
    await cluster.processes.kill(nodes)
    const losses = await cluster.disks.loseUnsynced(nodes, keeps)
    return { losses: losses.map((loss) => ({ ...loss })) } satisfies PowerLosses
  },
  async observe(cluster, injection) {
    const {
      done: { losses },
      targets: { length },
    } = injection
    const gone = await checkProcessesGone(cluster, injection)
    const lost = losses.filter(({ lostUnsynced }) => lostUnsynced).length
    const kept = losses.filter(({ keptSynced }) => keptSynced).length
    const total = (field: 'filesBack' | 'bytesBack' | 'writesBack'): number =>
      losses.reduce((sum, loss) => sum + (loss[field] ?? 0), 0)
    const effect = losses.some(({ writesBack }) => writesBack !== undefined)
      ? `${total('writesBack')} unsynced write${total('writesBack') === 1 ? '' : 's'} lost`
      : `an unsynced test file was lost on ${lost}, a synced one kept on ${kept}; ` +
        `${total('filesBack')} files lost ${total('bytesBack')} bytes`
    const chosen = losses.flatMap(({ node, changes }) => (changes ? describeLoss(node, changes) : []))
    return {
      held: gone.held && lost === length && kept === length,
      summary: `${gone.summary}; ${chosen.join('; ') || effect}`,
    }
  },
  heal: startNodes,
  healed: checkDisksHealed,
})
