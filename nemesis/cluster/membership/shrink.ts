/**
 * Removes nodes from the running system one at a time, using its own reconfiguration procedure. This changes the
 * quorum, and reconfiguration is the least tested part of consensus protocols. If the reply to a removal is lost,
 * schism polls the member list until the outcome is known. Healing adds the nodes back without their data.
 */
import { z } from 'zod'
import { maxTargetCount, targets } from '../../../harness/index.ts'
import { defineNodeFault } from '../../shared/nodes.ts'
import { membershipHealing, planRemoval, removeMembers } from './membership.ts'

export default defineNodeFault({
  summary: 'removes nodes from the running cluster, then adds them again',
  schema: z.strictObject({
    targets,
    /** Remove nodes even if the remaining members would not be a majority. */
    force: z.literal(true).exactOptional(),
  }),
  refuses: ({ targets, force }, { members, hasMembership }) => {
    if (hasMembership !== true) return 'schism cannot remove nodes from this system'
    const left = members.length - maxTargetCount(targets, members)
    if (left === 0) return 'would remove every node: at least one must stay to add the others again'
    if (force === true || left > members.length / 2) return undefined
    return `would leave ${left} of ${members.length} nodes, which is no majority: choose fewer, or set "force": true`
  },
  needs: ['membership', 'processes'],
  harm: 'may-end-any-node',
  effects: { isForced: ({ force }) => force },
  acts: 'node',
  evidence: 'the member lists of all nodes that answer',
  plan: planRemoval,
  async inject(cluster, targets, { force }) {
    await removeMembers(cluster, targets, force)
  },
  async observe(cluster, { targets }) {
    const { members, pending, views } = await cluster.membership.view()
    const lists = Object.values(views).map((view) => [...view.members, ...view.pending])
    const agree = lists.filter((list) => !targets.some((name) => list.includes(name)))
    return {
      held: agree.length === lists.length,
      summary: `${agree.length} of ${lists.length} nodes list ${members.join(', ')}`,
      details: { members, pending },
    }
  },
  ...membershipHealing,
})
