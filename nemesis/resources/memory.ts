/**
 * Limits the memory of some nodes. `limit` leaves them some room to grow. `pressure` evicts the page cache, so that
 * reads go to the disk. `oom` exhausts the memory until the kernel kills one of the node's processes in the middle of
 * an allocation, a point that other kills rarely hit. Healing lifts the limits and restarts the killed nodes.
 */
import { z } from 'zod'
import { type ClusterWith, planTargets, type Targets, targets } from '../../harness/index.ts'
import { buildEvidenceFromCount, defineNodeFault, listNodeNames } from '../shared/nodes.ts'

const MB = 2 ** 20
/** Headroom for memory that a node allocates while its limit is being set. */
const OOM_SPARE_MB = 2
/** The smallest limit that container engines accept. */
const MIN_LIMIT_BYTES = 6 * MB

const spareMb = z.number().min(0).max(1_000_000)

export default defineNodeFault({
  summary: 'limits the memory of nodes, or makes the kernel kill them (OOM)',
  schema: z.discriminatedUnion('kind', [
    /** The limit is the current usage, including the page cache, plus `spareMb` MiB. */
    z.strictObject({ kind: z.literal('limit'), targets, spareMb }),
    /** The limit is the memory that the kernel cannot reclaim, plus `spareMb` MiB. */
    z.strictObject({ kind: z.literal('pressure'), targets, spareMb }),
    z.strictObject({ kind: z.literal('oom'), targets }),
  ]),
  needs: ['memory', 'processes'],
  harm: 'may-end-targets',
  acts: 'node',
  evidence: 'limits and counters of the kernel’s control groups; killed processes are gone',
  plan: (topology, random, nth) => {
    const kind = nth === 0 ? 'oom' : random.pick(['limit', 'pressure', 'oom'] as const)
    const targets: Targets = planTargets(topology, random, nth, 'minority')
    return kind === 'oom' ? { kind, targets } : { kind, targets, spareMb: random.pick([4, 16]) }
  },
  /** @returns the limits in bytes, and the process IDs and the shortages before the injection */
  async inject(cluster, nodes, plan) {
    const [pids, shortages] = await Promise.all([listPids(cluster, nodes), countShortages(cluster, nodes)])
    const limits = await Promise.all(
      nodes.map(async (name): Promise<readonly [string, number]> => {
        const { used, needed } = (await cluster.resources.memory(name)) ?? { used: 0, needed: 0 }
        if (plan.kind === 'limit') return [name, used + plan.spareMb * MB]
        return [name, needed + (plan.kind === 'oom' ? OOM_SPARE_MB : plan.spareMb) * MB]
      }),
    )
    await cluster.resources.limitMemory(Object.fromEntries(limits))
    if (plan.kind === 'oom') await cluster.resources.exhaustMemory(nodes)
    return { kind: plan.kind, limits: Object.fromEntries(limits), pids, shortages }
  },
  observe: (cluster, { targets, done: { kind, limits, pids } }) =>
    kind === 'oom' ? checkKilled(cluster, targets, pids) : checkLimited(cluster, targets, kind, limits),
  mayMiss: true,
  async remark(cluster, { targets, done: { kind, pids, shortages } }) {
    if (kind === 'oom') return undefined
    const [now, ...running] = await Promise.all([
      countShortages(cluster, targets),
      ...targets.map((name) => listPids(cluster, [name])),
    ])
    // The counters of a node that the kernel has killed begin again at 0.
    const isSpared = (nth: number) => now[nth] === shortages[nth] && running[nth]!.some((pid) => pids.includes(pid))
    return targets.keys().every(isSpared) ? `${targets.join(', ')} never lacked memory` : undefined
  },
  async heal(cluster) {
    await cluster.resources.liftMemory()
    const killed = await Promise.all(
      listNodeNames(cluster).map(async (name) => {
        const { state } = await cluster.processes.state(name)
        return state === 'gone' && (await cluster.resources.wasOutOfMemory(name)) ? [name] : []
      }),
    )
    await cluster.processes.start(killed.flat())
  },
  async healed(cluster, { targets }) {
    const usages = await Promise.all(targets.map((name) => cluster.resources.memory(name)))
    const unlimited = usages.filter((usage) => usage !== undefined && usage.limit === undefined).length
    const hits = usages.map((usage) => usage?.hits ?? 0)
    return buildEvidenceFromCount(unlimited, targets, 'nodes run without a limit', { hits })
  },
})

const listPids = async (cluster: ClusterWith<'processes'>, nodes: readonly string[]): Promise<readonly number[]> =>
  (await Promise.all(nodes.map((name) => cluster.processes.list(name)))).flat().map(({ pid }) => pid)

/** How often each node has reached its limit, or has missed a page of its cache. */
const countShortages = async (cluster: ClusterWith<'resources'>, nodes: readonly string[]) =>
  (await Promise.all(nodes.map((name) => cluster.resources.memory(name)))).map((one) =>
    one ? one.hits + one.rereads : 0,
  )

const checkKilled = async (
  cluster: ClusterWith<'processes' | 'resources'>,
  targets: readonly string[],
  pids: readonly number[],
) => {
  const killed = await Promise.all(targets.map((name) => cluster.resources.wasOutOfMemory(name)))
  const remaining = await listPids(cluster, targets)
  const gone = pids.filter((pid) => !remaining.includes(pid)).length
  const description = `nodes had a process killed by the kernel; ${gone} of ${pids.length} processes gone`
  const { held, summary } = buildEvidenceFromCount(killed.filter(Boolean).length, targets, description)
  return { held: held && gone >= targets.length, summary }
}

const checkLimited = async (
  cluster: ClusterWith<'resources'>,
  targets: readonly string[],
  kind: string,
  limits: Readonly<Record<string, number>>,
) => {
  const usages = await Promise.all(targets.map((name) => cluster.resources.memory(name)))
  const limited = usages.filter(
    (usage, index) => usage?.limit !== undefined && usage.limit <= Math.max(limits[targets[index]!]!, MIN_LIMIT_BYTES),
  ).length
  const formatted = usages.map(
    (usage, index) =>
      `${targets[index]} ${formatMb(usage?.used)} of ${formatMb(usage?.limit)} MiB, hit the limit ${usage?.hits ?? 0} times`,
  )
  return buildEvidenceFromCount(limited, targets, `nodes under ${kind}: ${formatted.join(', ')}`)
}

const formatMb = (bytes: number | undefined): string => (bytes === undefined ? '?' : (bytes / MB).toFixed(1))
