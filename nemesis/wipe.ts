/**
 * Kills some nodes and deletes their data folders, as a broken disk does: each comes back empty, and the others have to
 * restore it. Where the system has a membership, the node is removed and added again, as vendors tell operators to do:
 * an empty node under its old name might vote twice.
 *
 * No system promises to survive this on more than a minority of the nodes with the same role, so a plan that may hit more
 * needs `force`.
 */
import { z } from 'zod'
import {
  type Cluster,
  type ClusterWith,
  maxTargetCount,
  type Targets,
  type Topology,
  targets,
} from '../harness/index.ts'
import {
  checkRunning,
  countInState,
  defineNodeFault,
  findDamaged,
  startNodes,
} from './shared/nodes.ts'

export default defineNodeFault({
  summary: 'kills nodes and deletes their data',
  schema: z.strictObject({
    targets,
    /** Also where the system's promise does not allow it. */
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
  acts: 'node',
  weight: 4,
  evidence: 'the process is gone and the data folder is empty; after healing, a new process runs',
  plan: (topology, random, nth) => {
    const mayBePrimary = topology.hasPrimaries && refuseMajority('primary', topology) === undefined
    if (nth === 0 && mayBePrimary) return { targets: 'primary' }
    const allowed = topology.members.filter(
      ({ name }) => refuseMajority([name], topology) === undefined,
    )
    return { targets: [random.pick(allowed.length > 0 ? allowed : topology.members).name] }
  },
  choose: async (cluster, wanted, { force }) =>
    force === true ? wanted : waitForVoters(cluster, wanted),
  async inject(cluster, targets, { force }) {
    const { membership, processes } = cluster
    const lose = async (): Promise<void> => {
      // Meanwhile another node may have been removed.
      if (force !== true && (await findSpare(cluster, targets)).length < targets.length)
        throw noMajority(targets)
      await processes.kill(targets)
      await processes.wipe(targets)
      restoring.set(processes, new Set([...(restoring.get(processes) ?? []), ...targets]))
    }
    await (membership === undefined ? lose() : membership.inTurn(lose))
  },
  async observe(cluster, { targets }) {
    const gone = await countInState(cluster, targets, 'gone')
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
  healed: checkRunning,
})

/** How long the fault waits until enough nodes have data; ms. */
const VOTERS_MS = 10_000
const POLL_MS = 50

/**
 * The targets whose data may be lost at this moment: a majority must keep its data. `primary` may mean an old leader and a
 * new one, and a node that was wiped before may still have nothing. Waits until there is one. @throws Error if there is none
 */
const waitForVoters = async (
  cluster: ClusterWith<'processes'>,
  wanted: readonly string[],
): Promise<readonly string[]> => {
  // In containers, each look takes time too.
  const deadline = cluster.uptimeMs() + 2 * VOTERS_MS
  for (
    let waitedMs = 0;
    waitedMs < VOTERS_MS && cluster.uptimeMs() < deadline;
    waitedMs += POLL_MS
  ) {
    const targets = await findSpare(cluster, wanted)
    if (targets.length > 0) return targets
    await cluster.sleep(POLL_MS)
  }
  throw noMajority(wanted)
}

const noMajority = (without: readonly string[]): Error =>
  new Error(`no majority would keep its data without ${without.join(', ')}`)

/** Those of the nodes that can all lose their data now. */
const findSpare = async (
  cluster: ClusterWith<'processes'>,
  wanted: readonly string[],
): Promise<readonly string[]> => {
  const lost = new Set([...(await findLost(cluster)), ...(await findDamaged(cluster))])
  const targets: string[] = []
  for (const name of wanted)
    if (
      refuseMajority([...lost, ...targets, name], { ...cluster, members: cluster.nodes }) ===
      undefined
    )
      targets.push(name)
  return targets
}

/** By cluster, the nodes that lost their data, until the system is ready again. Not used with a membership. */
const restoring = new WeakMap<NonNullable<Cluster['processes']>, Set<string>>()
/** How long the system may take to say whether it is ready, ms. */
const READY_MS = 200

/** Nodes that cannot vote: they do not know yet that they are members, or, without a membership, may lack their data. */
const findLost = async (cluster: ClusterWith<'processes'>): Promise<readonly string[]> => {
  const { nodes, membership, processes } = cluster
  const names = nodes.map(({ name }) => name)
  if (membership !== undefined) {
    const views = await membership.view().then(
      (view) => view.views,
      () => ({}),
    )
    return names.filter((name) => !(name in views))
  }
  const lacking = restoring.get(processes) ?? new Set()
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

/** Why the data of these nodes must not be lost: for some role they may be more than a minority. */
const refuseMajority = (
  wanted: Targets,
  { members, spareDisks = Infinity }: Pick<Topology, 'members' | 'spareDisks'>,
): string | undefined => {
  for (const role of new Set(members.map((member) => member.role))) {
    const nodes = members.filter((member) => member.role === role).length
    const most = Math.min(spareDisks, Math.floor((nodes - 1) / 2))
    const hit = maxTargetCount(wanted, members, role)
    if (hit > most)
      return (
        `would delete the data of ${hit} of ${nodes} nodes (${role}), but a majority needs its data ` +
        `(at most ${most} may lose it): choose fewer, or set "force": true`
      )
  }
  return undefined
}
