/**
 * Adds nodes to the tested system while it serves: those that were removed before, else spare nodes that have never run. A
 * new member has to learn everything from the others, and raises the size of a majority before it can count towards one. An
 * addition whose answer is lost is looked up until it is decided.
 */
import { z } from 'zod'
import { defineFault } from '../harness/index.ts'
import { keepsMajority, membershipRestored } from './shared/membership.ts'

type GrowPlan = { readonly count: number; readonly force?: true }

export default defineFault<
  GrowPlan,
  { readonly targets: readonly string[] },
  'membership' | 'spare' | 'processes'
>({
  summary: 'adds nodes to the running cluster, then removes them',
  schema: z.strictObject({
    /** How many nodes are added. */
    count: z.number().int().min(1).max(10),
    /** Also where those that answer would be no majority with the new one. */
    force: z.literal(true).exactOptional(),
  }),
  unknownNodes: () => [],
  refuses: (_, { hasMembership }) =>
    hasMembership === true ? undefined : 'schism cannot add nodes to this system',
  needs: ['membership', 'spare', 'processes'],
  harm: 'may-end-any-node',
  evidence: 'the member lists of all nodes that answer, including the new one',
  plan: () => ({ count: 1 }),
  async inject(cluster, { count, force }) {
    const targets = (await cluster.membership.outside()).slice(0, count)
    if (targets.length < count)
      throw new Error(`expected ${count} spare nodes, found ${targets.length}`)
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
  ...membershipRestored,
})
