/** Evidence about disks: what a test write of 4 KiB to the data folders of nodes meets. */
import type { ClusterWith, DiskAnswer, Evidence, Injection } from '../../harness/index.ts'
import { countInState } from './nodes.ts'

/** The nodes on which a test write ends in one of these ways. */
export const findNodesByWrite = async (
  cluster: ClusterWith<'disks'>,
  nodes: readonly string[],
  wanted: readonly DiskAnswer[],
): Promise<readonly string[]> => {
  const answers = await Promise.all(nodes.map((name) => cluster.disks.probe(name)))
  return nodes.filter((_, place) => wanted.includes(answers[place]!))
}

/** Evidence that the targets run and take writes, after healing. */
export const checkDisksHealed = async (
  cluster: ClusterWith<'disks' | 'processes'>,
  { targets }: Pick<Injection, 'targets'>,
): Promise<Evidence> => {
  const [{ length: written }, running] = await Promise.all([
    findNodesByWrite(cluster, targets, ['written']),
    countInState(cluster, targets, 'running'),
  ])
  return {
    held: written === targets.length && running === targets.length,
    summary: `a test write succeeded on ${written} of ${targets.length} nodes, ${running} run`,
  }
}
