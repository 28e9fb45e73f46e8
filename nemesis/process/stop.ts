/**
 * Shuts some nodes down gracefully with SIGTERM, or the signal that the system expects. This runs code that a kill
 * never reaches, such as handing over leadership, flushing and leaving the group. As in container engines, a node that
 * is still running after the grace period is killed.
 */
import { z } from 'zod'
import { planTargets, targets } from '../../harness/index.ts'
import { checkProcessesGone, checkProcessesRunning, defineNodeFault, startNodes } from '../shared/nodes.ts'

const endings = {
  itself: 'exited after',
  killed: 'killed after',
  'was gone': 'had already exited, noticed after',
} as const

export default defineNodeFault({
  summary: 'stops processes gracefully (SIGTERM) and restarts them',
  schema: z.strictObject({
    targets,
    /** How long a node has to exit before it is killed. */
    graceMs: z.number().int().min(0).max(60_000).default(10_000),
  }),
  needs: ['processes'],
  acts: 'node',
  evidence: 'the process is gone; after healing, a new one runs',
  plan: (topology, random, nth) => ({
    targets: planTargets(topology, random, nth, 'all'),
    // The default grace period of container engines.
    graceMs: 10_000,
  }),
  async inject(cluster, nodes, { graceMs }) {
    const ended = await cluster.processes.terminate(nodes, graceMs)
    return { endings: ended.map((ending) => ({ ...ending })) }
  },
  async observe(cluster, injection) {
    const { held, summary } = await checkProcessesGone(cluster, injection)
    const how = injection.done.endings.map(({ node, by, afterMs }) => `${node} ${endings[by]} ${afterMs} ms`)
    const evidence = { held, summary: `${summary}: ${how.join(', ')}` }
    const wereGone = injection.done.endings.every(({ by }) => by === 'was gone')
    return wereGone ? { ...evidence, changesNothing: true } : evidence
  },
  heal: startNodes,
  healed: checkProcessesRunning,
})
