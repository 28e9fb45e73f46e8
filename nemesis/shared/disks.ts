/** Shared code for disk faults: their targets, and evidence from a 4 KiB test write to each node's data folder. */
import {
  type ClusterWith,
  type DiskAnswer,
  type Evidence,
  type Injection,
  planTargets,
  type Targets,
} from '../../harness/index.ts'
import { countNodesInState } from './nodes.ts'

/** Like `planTargets`, but names only nodes with a data folder. */
export const planDiskTargets: typeof planTargets = (topology, random, nth, broadest) => {
  const drawn = planTargets(topology, random, nth, broadest)
  const { members, stateless = [] } = topology
  if (!Array.isArray(drawn)) return drawn
  const hasData = (name: string): boolean => !stateless.includes(name)
  return drawn.some(hasData) ? drawn.filter(hasData) : [random.pick(members.map(({ name }) => name).filter(hasData))]
}

/**
 * Leaves the nodes without a disk out of a group such as `all`.
 * @throws the backend's refusal if the plan lists such a node, or if no node is left
 */
export const chooseNodesWithDisks = async (
  { disks }: ClusterWith<'disks'>,
  wanted: readonly string[],
  { targets }: { readonly targets: Targets },
): Promise<readonly string[]> => {
  if (disks.findRefusal === undefined) return wanted
  const refusals = await Promise.all(wanted.map((name) => disks.findRefusal?.(name)))
  const refusal = refusals.find(Boolean)
  if (refusal && (Array.isArray(targets) || refusals.every(Boolean))) throw refusal
  return wanted.filter((_, nth) => refusals[nth] === undefined)
}

/** The nodes on which a test write has one of the `wanted` outcomes. */
export const findNodesByWriteOutcome = async (
  cluster: ClusterWith<'disks'>,
  nodes: readonly string[],
  wanted: readonly DiskAnswer[],
): Promise<readonly string[]> => {
  const answers = await Promise.all(nodes.map((name) => cluster.disks.probe(name)))
  return nodes.filter((_, index) => wanted.includes(answers[index]!))
}

/** Checks after healing that the targets are running and their disks accept writes. */
export const checkDisksHealed = async (
  cluster: ClusterWith<'disks' | 'processes'>,
  { targets }: Pick<Injection, 'targets'>,
): Promise<Evidence> => {
  const [{ length: written }, running] = await Promise.all([
    findNodesByWriteOutcome(cluster, targets, ['written']),
    countNodesInState(cluster, targets, 'running'),
  ])
  return {
    held: written === targets.length && running === targets.length,
    summary: `a test write succeeded on ${written} of ${targets.length} nodes, ${running} run`,
  }
}

/** Returns a `remark` that warns if the fault has affected only schism's own test writes. */
export const remarkOnIdleDisks =
  (how: 'refused' | 'slowed') =>
  async ({ disks }: ClusterWith<'disks'>, { targets }: Pick<Injection, 'targets'>): Promise<string | undefined> => {
    const counts = await Promise.all(targets.map((name) => disks.countAffected(name, how)))
    return counts.every((count) => count === 0) ? `it affected no call of ${targets.join(', ')}` : undefined
  }
