/**
 * Kills nodes just before their n-th write, fsync or send. `kill` almost always hits a node while it is idle. This fault hits
 * it between two steps that belong together: two writes, a write and its sync, or a sync and the reply.
 */
import { z } from 'zod'
import { planTargets } from '../harness/index.ts'
import {
  awaitBreakpoints,
  breakpointPlanFields,
  checkBreakpoints,
  remarkOnBreakpoints,
} from './shared/breakpoints.ts'
import { checkProcessesRunning, defineNodeFault, startNodes } from './shared/nodes.ts'

export default defineNodeFault({
  summary: 'kills nodes just before their n-th write, fsync or send (only --backend lockstep)',
  schema: z.strictObject({
    ...breakpointPlanFields,
    /** Also drops the node's unsynced writes, as `lose-unsynced` does. */
    losesUnsynced: z.literal(true).exactOptional(),
  }),
  needs: ['processes', 'volume', 'breakpoint'],
  harm: 'tears-data',
  acts: 'node',
  weight: 4,
  evidence: 'the supervisor’s count of the calls; after healing, the node runs',
  plan: (topology, random, nth) => ({
    targets: planTargets(topology, random, nth, 'all'),
    call: random.pick(['write', 'fsync', 'send'] as const),
    nth: random.int(1, random.pick([3, 3, 20])),
    ...(random.int(0, 1) === 1 && { losesUnsynced: true as const }),
  }),
  async inject(cluster, nodes, { call, nth, losesUnsynced }) {
    const action = losesUnsynced ? 'power-failure' : 'crash'
    await cluster.breakpoints.set(nodes, { action, call, nth })
    return { targets: nodes, action, call, nth }
  },
  observe: awaitBreakpoints,
  remark: remarkOnBreakpoints,
  firesLater: true,
  async heal(cluster) {
    await cluster.breakpoints.clear(['crash', 'power-failure'])
    await startNodes(cluster)
  },
  async healed(cluster, injection) {
    const removed = await checkBreakpoints(cluster, injection, false)
    const running = await checkProcessesRunning(cluster, injection)
    return { held: removed.held && running.held, summary: `${removed.summary}; ${running.summary}` }
  },
})
