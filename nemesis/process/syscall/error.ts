/**
 * Fails one write or one sync of a node, and then lets its disk work again. `disk-full` and `disk-error` fail every
 * call, so they never show what a store does after a single error: it may append behind half a record, or acknowledge
 * what it could not sync. Healing restarts the node, so that the final reads come from its files.
 *
 * SQLite tests its error paths in the same way (https://www.sqlite.org/testing.html, "I/O Error Testing"). Unlike
 * Linux, a failed sync does not drop the dirty pages here, so a store that repeats the sync passes (Rebello et al.,
 * "Can Applications Recover from fsync Failures?", 2020).
 */
import { z } from 'zod'
import { planTargets } from '../../../harness/index.ts'
import { listErrorPoints } from '../../shared/crash-points.ts'
import { checkDisksHealed } from '../../shared/disks.ts'
import { defineNodeFault, listNodeNames, startNodes } from '../../shared/nodes.ts'
import { awaitBreakpoints, breakpointPlanFields, findBreakpointWarning } from './breakpoints.ts'

export default defineNodeFault({
  summary: 'fails a node’s n-th write (ENOSPC) or sync (EIO), once',
  schema: z.strictObject({ ...breakpointPlanFields, call: z.enum(['write', 'fsync']) }),
  needs: ['processes', 'volume', 'breakpoint'],
  harm: 'tears-data',
  effects: { atSystemCall: true },
  acts: 'node',
  // The systematic search aims it better than chance does.
  isOnlyIfNamed: true,
  evidence: 'the supervisor’s count of the calls; after healing, the node runs',
  plan: (topology, random, nth) => ({
    targets: planTargets(topology, random, nth, 'minority'),
    call: random.pick(['write', 'write', 'fsync'] as const),
    nth: random.int(1, random.pick([3, 20])),
  }),
  listPoints: listErrorPoints,
  async inject(cluster, nodes, { call, nth }) {
    await cluster.breakpoints.set(nodes, { action: 'fail', call, nth })
    return { targets: nodes, call, nth }
  },
  observe: awaitBreakpoints,
  remark: findBreakpointWarning,
  firesLater: true,
  async heal(cluster) {
    const { breakpoints, processes, disks } = cluster
    const states = await Promise.all(
      listNodeNames(cluster).map(async (node) => ({ node, ...(await breakpoints.read(node)) })),
    )
    await breakpoints.clear(['fail'])
    for (const { node, breakpoint, thread } of states) {
      if (breakpoint?.action !== 'fail' || thread === undefined) continue
      await processes.kill([node])
      // Only a power failure shows that a store has ignored the error of a sync.
      if (breakpoint.call === 'fsync') await disks.loseUnsynced([node], {})
    }
    await startNodes(cluster)
  },
  healed: checkDisksHealed,
})
