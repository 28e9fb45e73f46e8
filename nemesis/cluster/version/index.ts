/**
 * Changes the version of some nodes under load, as operators do: one at a time, all at once, or only some of them. If
 * that leaves mixed versions, healing upgrades all nodes to the newest version in the cluster.
 */
import { z } from 'zod'
import {
  type ClusterWith,
  defineFault,
  type Evidence,
  type Fault,
  type FaultFamily,
  minorityOf,
} from '../../../harness/index.ts'
import { checkProcessesRunning, listNodeNames, startNodes } from '../../shared/nodes.ts'

const GRACE_MS = 10_000

const schema = z.strictObject({
  order: z.enum(['rolling', 'together']),
  /** How many nodes change version. Fewer than all simulates an interrupted rollout. */
  nodes: z.union([z.literal('all'), z.int().positive()]),
})
type Plan = z.infer<typeof schema>

/** The version of each node, by name. */
type NodeVersions = Readonly<Record<string, string>>
type VersionChange = { readonly from: NodeVersions; readonly to: NodeVersions }

const defineVersionFault = (direction: 1 | -1, summary: string): Fault<Plan, VersionChange> =>
  defineFault({
    summary,
    schema,
    unknownNodes: () => [],
    refuses: ({ nodes }, { members, versions }) => {
      if (versions === undefined) return 'schism cannot change the version of this system'
      const { steps, initial } = versions
      const other = initial.find((version) => !steps.includes(version))
      if (other !== undefined)
        return `cannot start from version ${other}: choose one of ${steps.join(', ')} with --version`
      if (listVersionPath(steps, initial, direction).length === 1)
        return `there is no ${direction === 1 ? 'later' : 'earlier'} version: choose another one with --version`
      return nodes === 'all' || nodes <= members.length
        ? undefined
        : `nodes: found ${nodes}, but the cluster has ${members.length}`
    },
    maxEpisodes: ({ versions }) => {
      const { steps, initial } = versions!
      // Healing upgrades a mixed cluster to its newest version, so count from there.
      const newest = listVersionPath(steps, initial, -1)[0]!
      return Math.max(1, listVersionPath(steps, [newest], direction).length - 1)
    },
    needs: ['versions', 'processes'],
    // A downgrade counts as data damage, because an older version may refuse to read the data of a newer one.
    ...(direction === -1 ? { harm: 'damages-data' } : {}),
    acts: 'node',
    evidence: 'the image of each running node has the other version',
    plan: ({ members }, random, nth) => ({
      order: nth === 0 ? 'rolling' : random.pick(['rolling', 'together']),
      nodes: nth === 0 ? 'all' : random.pick(['all', 1, minorityOf(members.length)]),
    }),
    // Allow the full timeout for each node in turn, and once more for the step that finalizes the change.
    deadlineMs: ({ nodes, versions }) => (nodes.length + 1) * (versions.readyMs + GRACE_MS),
    async inject(cluster, plan) {
      const from = readVersions(cluster)
      const targets = await moveOneVersion(cluster, direction, plan)
      return { targets, done: { from, to: readVersions(cluster) } }
    },
    async observe(cluster, { targets, done: { from, to } }) {
      const { held, summary } = await checkProcessesRunning(cluster, { targets })
      const changed = targets.filter((name) => to[name] !== from[name]).length
      return {
        held: held && changed > 0,
        summary: `${formatVersions(from)} became ${formatVersions(to)}; ${summary}`,
      }
    },
    async heal(cluster) {
      await startNodes(cluster)
      while (isMixed(cluster)) await moveOneVersion(cluster, 1, { order: 'rolling', nodes: 'all' })
    },
    async healed(cluster): Promise<Evidence> {
      const { held, summary } = await checkProcessesRunning(cluster, {
        targets: listNodeNames(cluster),
      })
      const running = readVersions(cluster)
      return {
        held: held && !isMixed(cluster),
        summary: `all nodes run ${formatVersions(running)}; ${summary}`,
      }
    },
  })

const readVersions = (cluster: ClusterWith<'versions'>): NodeVersions =>
  Object.fromEntries(listNodeNames(cluster).map((name) => [name, cluster.versions.of(name)]))

const isMixed = (cluster: ClusterWith<'versions'>): boolean => new Set(Object.values(readVersions(cluster))).size > 1

/** Lists the versions to pass through: upwards from the oldest running version, or downwards from the newest. */
const listVersionPath = (
  steps: readonly string[],
  running: readonly string[],
  direction: 1 | -1,
): readonly string[] => {
  const ordered = direction === 1 ? steps : steps.toReversed()
  return ordered.slice(ordered.findIndex((step) => running.includes(step)))
}

/**
 * Upgrades the nodes with the oldest version by one version, or downgrades those with the newest. Returns the changed
 * nodes.
 */
const moveOneVersion = async (
  cluster: ClusterWith<'processes' | 'versions'>,
  direction: 1 | -1,
  { order, nodes }: Plan,
): Promise<readonly string[]> => {
  const { steps, of, finish } = cluster.versions
  const [from, to] = listVersionPath(steps, listNodeNames(cluster).map(of), direction)
  if (to === undefined) return []
  const behind = listNodeNames(cluster).filter((name) => of(name) === from)
  const chosen = nodes === 'all' ? behind : behind.slice(0, nodes)
  await changeNodes(cluster, chosen, to, order)
  if (chosen.length === behind.length) await finish()
  return chosen
}

const changeNodes = async (
  cluster: ClusterWith<'processes' | 'versions'>,
  nodes: readonly string[],
  version: string,
  order: Plan['order'],
): Promise<void> => {
  const { processes, versions } = cluster
  for (const step of order === 'rolling' ? nodes.map((name) => [name]) : [nodes]) {
    await processes.terminate(step, GRACE_MS)
    await Promise.all(step.map((name) => versions.change(name, version)))
    await processes.start(step)
    // Wait until the system is ready before changing the next node. Ignore a timeout, because another fault may be the
    // cause.
    await cluster.awaitReady?.(versions.readyMs, new AbortController().signal).catch(() => {})
  }
}

const formatVersions = (running: NodeVersions): string => {
  const versions = [...new Set(Object.values(running))]
  const count = (version: string) => Object.values(running).filter((one) => one === version).length
  return versions.length === 1 ? versions[0]! : versions.map((version) => `${version} (${count(version)})`).join(', ')
}

export default {
  summary: 'changes the version of nodes, one after the other or all at once',
  kinds: {
    downgrade: defineVersionFault(-1, 'takes nodes back to the version before'),
    upgrade: defineVersionFault(1, 'upgrades nodes to the next version'),
  },
} satisfies FaultFamily
