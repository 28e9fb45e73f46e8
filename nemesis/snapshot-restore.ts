/**
 * Restores the data folders of some nodes to what they were some time ago, like a virtual machine that is rolled back to a
 * snapshot. The node forgets what it acknowledged meanwhile, and a replicated system that relied on its memory (a vote, a
 * log entry) may break its promise, so more than a minority needs `force`. The snapshot is taken while the node is frozen:
 * it equals what a kill at that moment would have left. Healing starts the node, and repairs it where it refuses its old
 * data (`shared/damage.ts`).
 */
import { z } from 'zod'
import { targets } from '../harness/index.ts'
import {
  checkDamageHealed,
  healDamage,
  planDamageTargets,
  refuseDamage,
  resolveDamageTargets,
} from './shared/damage.ts'
import { checkGone, defineNodeFault, nodeNames } from './shared/nodes.ts'

export default defineNodeFault({
  summary: 'restores the data of nodes from an older snapshot',
  schema: z.strictObject({
    targets,
    /** How far the data goes back, ms: the injection takes that long. */
    ageMs: z.int().min(0).max(600_000),
    /** More than a minority may be hit. */
    force: z.literal(true).exactOptional(),
  }),
  refuses: refuseDamage,
  needs: ['files', 'processes', 'freezer'],
  harm: 'deletes-data',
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
        // Files that differ from the snapshot, before and after it is restored.
        const changed = await disks.changes(node)
        await disks.restore(node)
        return { node, changed, different: await disks.changes(node) }
      }),
    )
    return { ageMs, restored }
  },
  async observe(cluster, injection) {
    const { restored, ageMs } = injection.done
    const gone = await checkGone(cluster, injection)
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
    await cluster.processes.resume(nodeNames(cluster))
    await healDamage(cluster)
  },
  healed: (cluster, { targets }) => checkDamageHealed(cluster, { targets, done: { damage: [] } }),
})
