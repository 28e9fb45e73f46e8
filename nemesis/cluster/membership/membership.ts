/** Shared code for the faults that change the cluster's membership. */
import {
  type ClusterWith,
  type Evidence,
  type Members,
  planTargets,
  type Random,
  type Targets,
  type Topology,
} from '../../../harness/index.ts'
import { listNodeNames } from '../../shared/nodes.ts'

/** Removes nodes one at a time, and calls `next` after each. @throws Error if no majority would be left */
export const removeMembers = async (
  cluster: ClusterWith<'membership'>,
  nodes: readonly string[],
  force: true | undefined,
  next: (name: string, before: Members) => Promise<void> = async () => {},
): Promise<void> => {
  for (const name of nodes) {
    let before: Members | undefined
    await cluster.membership.remove(name, (members) => {
      if (force !== true && !keepsMajority(members, cluster.nodes.length, { without: name }))
        throw new Error(
          `removing ${name} would leave no majority of ${members.members.join(', ')}; "force": true removes it anyway`,
        )
      before = members
    })
    await next(name, before!)
  }
}

/**
 * Whether the responsive members would be a majority after the change, both of the new membership and of the original
 * cluster size `nodes`. The second condition keeps repeated removals from shrinking the cluster further and further.
 */
export const keepsMajority = (
  { members, pending, views }: Members,
  nodes: number,
  change: { readonly without?: string; readonly with?: string },
): boolean => {
  const known = new Set([...members, ...pending])
  if (change.with !== undefined) known.add(change.with)
  if (change.without !== undefined) known.delete(change.without)
  const alive = [...known].filter((name) => name in views)
  return alive.length > Math.max(known.size, nodes) / 2
}

/** Generates a plan that targets a single node for removal. */
export const planRemoval = (topology: Topology, random: Random, nth: number): { readonly targets: Targets } => {
  const targets = planTargets(topology, random, nth, 'minority')
  return { targets: Array.isArray(targets) ? targets.slice(0, 1) : targets }
}

/**
 * The `heal` and `healed` steps of membership faults: restore the original members, and check that every responsive
 * node lists them.
 */
export const membershipHealing = {
  heal: async (cluster: ClusterWith<'membership'>) => cluster.membership.restore(),
  async healed(cluster: ClusterWith<'membership'>): Promise<Evidence> {
    const originalNodes = listNodeNames(cluster)
    const { members, pending, views } = await cluster.membership.view()
    const lists = [members, ...Object.values(views).map((view) => view.members)]
    return {
      held:
        pending.length === 0 &&
        lists.every(
          (list) => list.length === originalNodes.length && originalNodes.every((name) => list.includes(name)),
        ),
      summary: `the system’s members are ${members.join(', ')}`,
    }
  },
}
