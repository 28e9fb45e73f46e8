/**
 * Replaces nodes, one at a time: removes each from the cluster, deletes its data and adds it again under the same
 * address, as operators do with a broken machine. The system must not mistake the new member for the old one, whose
 * votes and data are gone.
 */
import { z } from 'zod'
import { targets } from '../../../harness/index.ts'
import { defineNodeFault } from '../../shared/nodes.ts'
import { membershipHealing, planRemoval, removeMembers } from './membership.ts'

export default defineNodeFault({
  summary: 'replaces nodes with new, empty ones',
  schema: z.strictObject({
    targets,
    /** Replace nodes even if the remaining members would not be a majority in the meantime. */
    force: z.literal(true).exactOptional(),
  }),
  refuses: ({ force }, { members, hasMembership }) => {
    if (hasMembership !== true) return 'schism cannot replace nodes of this system'
    if (force === true || members.length > 2) return undefined
    return `replacing one of ${members.length} nodes leaves no majority: set "force": true to do it anyway`
  },
  needs: ['membership', 'processes'],
  harm: 'may-end-any-node',
  effects: { isForced: ({ force }) => force },
  acts: 'node',
  evidence: 'every node that answers lists the node under a new member ID if the system has IDs',
  plan: planRemoval,
  /** @returns the member IDs that the nodes had before */
  async inject(cluster, targets, { force }) {
    const before: string[] = []
    await removeMembers(cluster, targets, force, async (name, { identities }) => {
      before.push(identities[name] ?? '')
      await cluster.membership.add(name)
    })
    return { before }
  },
  async observe(cluster, { targets, done: { before } }) {
    const { identities, views } = await cluster.membership.view()
    const lists = Object.values(views)
    const agree = lists.filter((list) =>
      targets.every((name, index) => list.members.includes(name) && list.identities[name] !== before[index]),
    )
    const changes = targets.map((name, index) =>
      before[index] === ''
        ? `${name} has left and joined`
        : `${name} has the ID ${identities[name] ?? 'unknown'}, before ${before[index]}`,
    )
    return {
      held: agree.length === lists.length,
      summary: `${agree.length} of ${lists.length} nodes agree: ${changes.join(', ')}`,
    }
  },
  ...membershipHealing,
})
