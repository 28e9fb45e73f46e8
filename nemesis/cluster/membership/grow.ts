/**
 * Adds nodes to the running system: previously removed nodes first, then spare nodes that have never run. A new member
 * has to catch up from the others, and it may raise the quorum size before it can vote. If the reply to an addition is
 * lost, schism polls the member list until the outcome is known.
 */
import { z } from 'zod'
import { defineFault } from '../../../harness/index.ts'
import { keepsMajority, membershipHealing } from './membership.ts'

type GrowPlan = { readonly count: number; readonly force?: true }

export default defineFault<GrowPlan, { readonly targets: readonly string[] }, 'membership' | 'spare' | 'processes'>({
  summary: 'adds nodes to the running cluster, then removes them',
  schema: z.strictObject({
    /** How many nodes are added. */
    count: z.number().int().min(1).max(10),
    /** Add nodes even if the responsive members would not be a majority afterwards. */
    force: z.literal(true).exactOptional(),
  }),
  unknownNodes: () => [],
  refuses: (_, { hasMembership }) => (hasMembership === true ? undefined : 'schism cannot add nodes to this system'),
  needs: ['membership', 'spare', 'processes'],
  harm: 'may-end-any-node',
  effects: { isForced: ({ force }) => force },
  evidence: 'the member lists of all nodes that answer, including the new one',
  plan: () => ({ count: 1 }),
  async inject(cluster, { count, force }) {
    const targets = (await cluster.membership.outside()).slice(0, count)
    if (targets.length < count) throw new Error(`expected ${count} spare nodes, found ${targets.length}`)
    for (const name of targets) {
      const members = await cluster.membership.view()
      if (force !== true && !keepsMajority(members, cluster.nodes.length, { with: name }))
        throw new Error(
          `after adding ${name}, the nodes that answer would be no majority; "force": true adds it anyway`,
        )
      await cluster.membership.add(name)
    }
    return { targets, done: { targets } }
  },
  async observe(cluster, { targets }) {
    const { members, pending, views } = await cluster.membership.view()
    const lists = Object.values(views)
    const agree = lists.filter((view) => targets.every((name) => view.members.includes(name)))
    return {
      held: agree.length === lists.length && targets.every((name) => name in views),
      summary: `${agree.length} of ${lists.length} nodes list ${members.join(', ')}`,
      details: { members, pending },
    }
  },
  ...membershipHealing,
})
