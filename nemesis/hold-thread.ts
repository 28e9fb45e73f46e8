/**
 * Holds one thread of some nodes just before a system call, while their other threads go on. A page fault or an overloaded
 * host can do that. Code that checks a condition and then acts on it, without a lock, now acts on an outdated check.
 */
import { z } from 'zod'
import { planTargets } from '../harness/index.ts'
import {
  awaitBreakpoints,
  breakpointPlanFields,
  checkBreakpoints,
  remarkOnBreakpoints,
} from './shared/breakpoints.ts'
import { defineNodeFault } from './shared/nodes.ts'

export default defineNodeFault({
  summary: 'holds the thread that makes a node’s n-th system call (only --backend lockstep)',
  schema: z.strictObject(breakpointPlanFields),
  needs: ['volume', 'breakpoint'],
  acts: 'node',
  evidence: 'the supervisor’s count of the calls, and the ID of the held thread',
  plan(topology, random, nth) {
    const targets = planTargets(topology, random, nth, 'minority')
    const call = random.pick(['any', 'any', 'write', 'fsync', 'send'] as const)
    return { targets, call, nth: random.int(1, call === 'any' ? 50 : 5) }
  },
  async inject(cluster, nodes, { call, nth }) {
    await cluster.breakpoints.set(nodes, { action: 'hold', call, nth })
    return { targets: nodes, call, nth }
  },
  observe: awaitBreakpoints,
  remark: remarkOnBreakpoints,
  firesLater: true,
  heal: (cluster) => cluster.breakpoints.clear(['hold']),
  healed: (cluster, injection) => checkBreakpoints(cluster, injection, false),
})
