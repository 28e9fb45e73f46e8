/**
 * Shared code for the faults that act on nodes: their plans have `targets`, and healing restarts the nodes that exited.
 */
import type { Cluster, ClusterWith, Evidence, Injection, Json, ProcessState } from '../../harness/index.ts'

export { defineNodeFault, targetsOnly } from '../../harness/index.ts'

/**
 * Builds evidence that confirms a fault if `count` equals the number of targets. Its summary reads like
 * `2 of 3 nodes frozen`.
 */
export const buildEvidenceFromCount = (
  count: number,
  { length }: readonly string[],
  description: string,
  details?: Json,
): Evidence => ({
  held: count === length,
  summary: `${count} of ${length} ${description}`,
  ...(details === undefined ? {} : { details }),
})

export const listNodeNames = ({ nodes }: Cluster): readonly string[] => nodes.map(({ name }) => name)

/** The nodes whose files a fault has damaged. Empty if the cluster gives no access to files. */
export const findDamagedNodes = async ({ disks }: Cluster): Promise<readonly string[]> =>
  (await disks?.damaged().catch(() => undefined)) ?? []

/** Starts every node that is not running. */
export const startNodes = (cluster: ClusterWith<'processes'>): Promise<void> =>
  cluster.processes.start(listNodeNames(cluster))

export const readStates = (
  cluster: ClusterWith<'processes'>,
  nodes: readonly string[],
): Promise<readonly ProcessState[]> => Promise.all(nodes.map((name) => cluster.processes.state(name)))

/** Each node's process ID, or null if it is not running. */
export const readPids = async (
  cluster: ClusterWith<'processes'>,
  nodes: readonly string[],
): Promise<readonly (number | null)[]> => (await readStates(cluster, nodes)).map(({ pid }) => pid ?? null)

export const countNodesInState = async (
  cluster: ClusterWith<'processes'>,
  nodes: readonly string[],
  wanted: ProcessState['state'],
): Promise<number> => (await readStates(cluster, nodes)).filter(({ state }) => state === wanted).length

/** Checks that the processes of all targets have exited. */
export const checkProcessesGone = async (
  cluster: ClusterWith<'processes'>,
  { targets }: Pick<Injection, 'targets'>,
): Promise<Evidence> =>
  buildEvidenceFromCount(await countNodesInState(cluster, targets, 'gone'), targets, 'processes gone')

/** Checks after healing that all targets are running again. */
export const checkProcessesRunning = async (
  cluster: ClusterWith<'processes'>,
  { targets }: Pick<Injection, 'targets'>,
): Promise<Evidence> => {
  const states = await readStates(cluster, targets)
  const running = states.filter(
    ({ state }, at) => state === 'running' || cluster.processes.hasFinished?.(targets[at]!),
  ).length
  const pids = states.map(({ pid }) => pid ?? null)
  return buildEvidenceFromCount(running, targets, 'processes run again', { pids })
}
