/** What faults of nodes share: their plans name nodes by `targets`, and healing starts the nodes that ended. */
import type {
  Cluster,
  ClusterWith,
  Evidence,
  Injection,
  Json,
  ProcessState,
} from '../../harness/index.ts'

export { defineNodeFault, targetsOnly } from '../../harness/index.ts'

/** Evidence that holds when all targets show it: `2 of 3 nodes frozen`. */
export const countEvidence = (
  count: number,
  { length }: readonly string[],
  what: string,
  details?: Json,
): Evidence => ({
  held: count === length,
  summary: `${count} of ${length} ${what}`,
  ...(details === undefined ? {} : { details }),
})

export const nodeNames = ({ nodes }: Cluster): readonly string[] => nodes.map(({ name }) => name)

/** The nodes whose files a fault has damaged; none on a cluster whose files cannot be reached. */
export const findDamaged = async ({ disks }: Cluster): Promise<readonly string[]> =>
  (await disks?.damaged().catch(() => undefined)) ?? []

/** Starts all nodes that do not run. */
export const startNodes = (cluster: ClusterWith<'processes'>): Promise<void> =>
  cluster.processes.start(nodeNames(cluster))

export const readStates = (
  cluster: ClusterWith<'processes'>,
  nodes: readonly string[],
): Promise<readonly ProcessState[]> =>
  Promise.all(nodes.map((name) => cluster.processes.state(name)))

/** The process id of each node; null where it does not run. */
export const readPids = async (
  cluster: ClusterWith<'processes'>,
  nodes: readonly string[],
): Promise<readonly (number | null)[]> =>
  (await readStates(cluster, nodes)).map(({ pid }) => pid ?? null)

export const countInState = async (
  cluster: ClusterWith<'processes'>,
  nodes: readonly string[],
  wanted: ProcessState['state'],
): Promise<number> =>
  (await readStates(cluster, nodes)).filter(({ state }) => state === wanted).length

/** Evidence that the targets' processes are gone. */
export const checkGone = async (
  cluster: ClusterWith<'processes'>,
  { targets }: Pick<Injection, 'targets'>,
): Promise<Evidence> =>
  countEvidence(await countInState(cluster, targets, 'gone'), targets, 'processes gone')

/** Evidence that the targets run, after healing. */
export const checkRunning = async (
  cluster: ClusterWith<'processes'>,
  { targets }: Pick<Injection, 'targets'>,
): Promise<Evidence> => {
  const states = await readStates(cluster, targets)
  const running = states.filter(({ state }) => state === 'running').length
  const pids = states.map(({ pid }) => pid ?? null)
  return countEvidence(running, targets, 'processes run again', { pids })
}
