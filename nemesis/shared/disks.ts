/** Evidence for disk faults, based on a 4 KiB test write to each node's data folder. */
import type { ClusterWith, DiskAnswer, Evidence, Injection } from '../../harness/index.ts'
import { countNodesInState } from './nodes.ts'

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
