/**
 * Asks the main process of some nodes to end (SIGTERM, or the signal that the system expects), as every orderly shutdown
 * and rolling update does. The system then runs code that a kill never reaches: it hands over leadership, flushes, leaves
 * its group. A node that still runs after the grace period is killed, as container engines do.
 */
import { z } from 'zod'
import { planTargets, targets } from '../harness/index.ts'
import { checkGone, checkRunning, defineNodeFault, startNodes } from './shared/nodes.ts'

const endings = {
  itself: 'exited after',
  killed: 'killed after',
  'was gone': 'had already exited, noticed after',
} as const

export default defineNodeFault({
  summary: 'stops processes gracefully (SIGTERM) and restarts them',
  schema: z.strictObject({
    targets,
    /** How long a node may take to end by itself. */
    graceMs: z.number().int().min(0).max(60_000),
  }),
  needs: ['processes'],
  acts: 'node',
  evidence: 'the process is gone; after healing, a new one runs',
  plan: (topology, random, nth) => ({
    targets: planTargets(topology, random, nth, 'all'),
    // What container engines wait by default.
    graceMs: 10_000,
  }),
  async inject(cluster, nodes, { graceMs }) {
    const ended = await cluster.processes.terminate(nodes, graceMs)
    return { endings: ended.map((ending) => ({ ...ending })) }
  },
  async observe(cluster, injection) {
    const { held, summary } = await checkGone(cluster, injection)
    const how = injection.done.endings.map(
      ({ node, by, afterMs }) => `${node} ${endings[by]} ${afterMs} ms`,
    )
    const evidence = { held, summary: `${summary}: ${how.join(', ')}` }
    const wereGone = injection.done.endings.every(({ by }) => by === 'was gone')
    return wereGone ? { ...evidence, changesNothing: true } : evidence
  },
  heal: startNodes,
  healed: checkRunning,
})
