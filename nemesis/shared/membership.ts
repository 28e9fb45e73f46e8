/** What the faults that change the membership of the tested system share. */
import {
  type ClusterWith,
  type Evidence,
  type Members,
  planTargets,
  type Random,
  type Targets,
  type Topology,
} from '../../harness/index.ts'
import { nodeNames } from './nodes.ts'

/** Removes nodes one after the other, each followed by `next`. @throws Error where no majority would be left */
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
 * Whether the members that answer are a majority after a change: of the members there are then, and of the cluster's own
 * `nodes`, so that it cannot shrink to a majority of ever fewer.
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

/** Draws one node to remove. */
export const planRemoval = (
  topology: Topology,
  random: Random,
  nth: number,
): { readonly targets: Targets } => {
  const targets = planTargets(topology, random, nth, 'minority')
  return { targets: Array.isArray(targets) ? targets.slice(0, 1) : targets }
}

/** Healing: the cluster's own nodes are the members again, and all that answer list them. */
export const membershipRestored = {
  heal: async (cluster: ClusterWith<'membership'>) => cluster.membership.restore(),
  async healed(cluster: ClusterWith<'membership'>): Promise<Evidence> {
    const own = nodeNames(cluster)
    const { members, pending, views } = await cluster.membership.view()
    const lists = [members, ...Object.values(views).map((view) => view.members)]
    return {
      held:
        pending.length === 0 &&
        lists.every(
          (list) => list.length === own.length && own.every((name) => list.includes(name)),
        ),
      summary: `the system’s members are ${members.join(', ')}`,
    }
  },
}
