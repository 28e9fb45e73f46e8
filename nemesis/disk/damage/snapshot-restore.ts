/**
 * Rolls the data folders of some nodes back to an earlier state, like restoring a virtual machine from a snapshot. The
 * node forgets votes and log entries that it has acknowledged since. That can break even a correct system, so hitting
 * more than a minority requires `force`. The snapshot is taken while the node is frozen, so it is crash-consistent.
 * Healing restarts the node, and repairs it if it rejects its old data (see `damage.ts`).
 */
import { z } from 'zod'
import { targets } from '../../../harness/index.ts'
import { checkProcessesGone, defineNodeFault, listNodeNames } from '../../shared/nodes.ts'
import {
  checkDamageHealed,
  healDamage,
  planDamageTargets,
  rejectMajorityDamage,
  resolveDamageTargets,
} from './damage.ts'

export default defineNodeFault({
  summary: 'restores the data of nodes from an older snapshot',
  schema: z.strictObject({
    targets,
    /** The age of the snapshot when it is restored. The injection takes this long. */
    ageMs: z.int().min(0).max(600_000),
    /** Allow rolling back more than a minority of the nodes. */
    force: z.literal(true).exactOptional(),
  }),
  refuses: rejectMajorityDamage,
  needs: ['files', 'processes', 'freezer'],
  harm: 'deletes-data',
  effects: { isForced: ({ force }) => force },
  acts: 'node',
  evidence: 'files that changed since the snapshot have their old content again',
  plan: (topology, random) => ({
    targets: planDamageTargets(topology),
    ageMs: random.pick([500, 2000, 4000]),
  }),
  async inject(cluster, targets, { ageMs, force }) {
    const nodes = await resolveDamageTargets(cluster, { targets, ...(force && { force }) })
    const { processes, disks } = cluster
    await processes.pause(nodes)
    try {
      await Promise.all(nodes.map((name) => disks.snapshot(name)))
    } finally {
      await processes.resume(nodes)
    }
    await cluster.sleep(ageMs)
    await processes.kill(nodes)
    const restored = await Promise.all(
      nodes.map(async (node) => {
        // Count the files that differ from the snapshot, before and after restoring it.
        const changed = await disks.changes(node)
        await disks.restore(node)
        return { node, changed, different: await disks.changes(node) }
      }),
    )
    return { ageMs, restored }
  },
  async observe(cluster, injection) {
    const { restored, ageMs } = injection.done
    const gone = await checkProcessesGone(cluster, injection)
    const changed = restored.map((one) => `${one.changed} on ${one.node}`).join(', ')
    const equal = restored.filter(({ different }) => different === 0).length
    return {
      held: gone.held && equal === restored.length && restored.every(({ changed }) => changed > 0),
      summary:
        `files restored to what they were ${ageMs} ms before: ${changed}; ` +
        `${equal} of ${restored.length} folders equal their snapshots`,
    }
  },
  async heal(cluster) {
    await cluster.processes.resume(listNodeNames(cluster))
    await healDamage(cluster)
  },
  healed: (cluster, { targets }) => checkDamageHealed(cluster, { targets, done: { damage: [] } }),
})
