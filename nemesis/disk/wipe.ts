/**
 * Kills some nodes and deletes their data folders, like a disk failure. Each node restarts empty, and the others have
 * to restore its data. If the system tracks membership, the node is removed and added again, as vendors recommend: an
 * empty node with its old identity could vote twice.
 *
 * No system promises to survive this on more than a minority of the nodes of one role, so a plan that could hit more
 * requires `force`.
 */
import { z } from 'zod'
import {
  type Cluster,
  type ClusterWith,
  maxTargetCount,
  type Targets,
  type Topology,
  targets,
} from '../../harness/index.ts'
import {
  checkProcessesRunning,
  countNodesInState,
  defineNodeFault,
  findDamagedNodes,
  startNodes,
} from '../shared/nodes.ts'

export default defineNodeFault({
  summary: 'kills nodes and deletes their data',
  schema: z.strictObject({
    targets,
    /** Wipe the nodes even if the system does not promise to survive it. */
    force: z.literal(true).exactOptional(),
  }),
  refuses: ({ targets, force }, topology) => {
    if (force === true) return undefined
    return topology.spareDisks === 0
      ? 'the system does not claim to survive a lost disk: choose another fault, or set "force": true'
      : refuseMajority(targets, topology)
  },
  needs: ['processes'],
  harm: 'deletes-data',
  effects: { isForced: ({ force }) => force },
  acts: 'node',
  weight: 4,
  evidence: 'the process is gone and the data folder is empty; after healing, a new process runs',
  plan: (topology, random, nth) => {
    const mayBePrimary = topology.hasPrimaries && refuseMajority('primary', topology) === undefined
    if (nth === 0 && mayBePrimary) return { targets: 'primary' }
    const allowed = topology.members.filter(({ name }) => refuseMajority([name], topology) === undefined)
    return { targets: [random.pick(allowed.length > 0 ? allowed : topology.members).name] }
  },
  choose: async (cluster, wanted, { force }) => (force === true ? wanted : waitForSafeTargets(cluster, wanted)),
  async inject(cluster, targets, { force }) {
    const { membership, processes } = cluster
    const killAndWipe = async (): Promise<void> => {
      // Check again: another node may have been removed in the meantime.
      if (force !== true && (await pickSafeTargets(cluster, targets)).length < targets.length)
        throw noMajorityError(targets)
      await processes.kill(targets)
      await processes.wipe(targets)
      recentlyWiped.set(processes, new Set([...(recentlyWiped.get(processes) ?? []), ...targets]))
    }
    await (membership === undefined ? killAndWipe() : membership.runExclusively(killAndWipe))
  },
  async observe(cluster, { targets }) {
    const gone = await countNodesInState(cluster, targets, 'gone')
    const wiped = await Promise.all(targets.map((name) => cluster.processes.isWiped(name)))
    const empty = wiped.filter(Boolean).length
    return {
      held: gone === targets.length && empty === targets.length,
      summary: `${gone} of ${targets.length} processes gone, ${empty} data folders empty`,
    }
  },
  async heal(cluster) {
    await cluster.membership?.restore()
    await startNodes(cluster)
  },
  healed: checkProcessesRunning,
})

/** How long a wipe waits for previously wiped nodes to recover their data. */
const MAJORITY_TIMEOUT_MS = 10_000
const POLL_MS = 50

/**
 * Waits until at least one target can be wiped while a majority keeps its data, and returns the targets that are safe
 * to wipe. Checking the plan is not enough: `primary` may match both an old and a new leader, and a previously wiped
 * node may still be empty.
 * @throws Error on timeout
 */
const waitForSafeTargets = async (
  cluster: ClusterWith<'processes'>,
  wanted: readonly string[],
): Promise<readonly string[]> => {
  // In containers each poll is slow, so limit the elapsed time as well.
  const deadline = cluster.uptimeMs() + 2 * MAJORITY_TIMEOUT_MS
  for (let waitedMs = 0; waitedMs < MAJORITY_TIMEOUT_MS && cluster.uptimeMs() < deadline; waitedMs += POLL_MS) {
    const targets = await pickSafeTargets(cluster, wanted)
    if (targets.length > 0) return targets
    await cluster.sleep(POLL_MS)
  }
  throw noMajorityError(wanted)
}

const noMajorityError = (without: readonly string[]): Error =>
  new Error(`no majority would keep its data without ${without.join(', ')}`)

/** Greedily picks nodes from `wanted` that can all be wiped now without losing a majority. */
const pickSafeTargets = async (
  cluster: ClusterWith<'processes'>,
  wanted: readonly string[],
): Promise<readonly string[]> => {
  const lost = new Set([...(await findNonVoters(cluster)), ...(await findDamagedNodes(cluster))])
  const targets: string[] = []
  for (const name of wanted)
    if (refuseMajority([...lost, ...targets, name], { ...cluster, members: cluster.nodes }) === undefined)
      targets.push(name)
  return targets
}

/**
 * For each cluster, the nodes wiped since the system was last ready. For a system that does not report its members,
 * these nodes are assumed to lack their data.
 */
const recentlyWiped = new WeakMap<NonNullable<Cluster['processes']>, Set<string>>()
/** The timeout of the readiness check. */
const READY_MS = 200

/**
 * Returns the nodes that do not count towards a majority. If the system reports its members, these are the nodes that
 * have not rejoined. Otherwise, they are the wiped nodes that may still lack their data.
 */
const findNonVoters = async (cluster: ClusterWith<'processes'>): Promise<readonly string[]> => {
  const { nodes, membership, processes } = cluster
  const names = nodes.map(({ name }) => name)
  if (membership !== undefined) {
    const views = await membership.view().then(
      (view) => view.views,
      () => ({}),
    )
    return names.filter((name) => !(name in views))
  }
  const lacking = recentlyWiped.get(processes) ?? new Set()
  if (lacking.size > 0)
    await cluster.awaitReady?.(READY_MS, new AbortController().signal).then(
      () => lacking.clear(),
      () => {},
    )
  const isEmpty = async (name: string): Promise<boolean> =>
    (await processes.state(name)).state === 'gone' && processes.isWiped(name)
  const empty = await Promise.all(names.map(isEmpty))
  return names.filter((name, nth) => lacking.has(name) || empty[nth])
}

/** Returns an error message if the targets could exceed a minority of some role, or the system's `spareDisks`. */
const refuseMajority = (
  wanted: Targets,
  { members, spareDisks = Infinity }: Pick<Topology, 'members' | 'spareDisks'>,
): string | undefined => {
  for (const role of new Set(members.map((member) => member.role))) {
    const nodes = members.filter((member) => member.role === role).length
    const maxWiped = Math.min(spareDisks, Math.floor((nodes - 1) / 2))
    const hit = maxTargetCount(wanted, members, role)
    if (hit > maxWiped)
      return (
        `would delete the data of ${hit} of ${nodes} nodes (${role}), but a majority needs its data ` +
        `(at most ${maxWiped} may lose it): choose fewer, or set "force": true`
      )
  }
  return undefined
}
