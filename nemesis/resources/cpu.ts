/**
 * Limits the CPU time of some nodes, like a noisy neighbour. A throttled node runs in short bursts, so its replies and
 * timers are late. A limit only has an effect below the node's actual usage, which is unknown before the run, so a plan
 * may give it as a fraction of the usage at injection time.
 */
import { z } from 'zod'
import { type ClusterWith, monotonicMs, planTargets, targets } from '../../harness/index.ts'
import { buildEvidenceFromCount, defineNodeFault, readStates } from '../shared/nodes.ts'

/** How long CPU usage is sampled. This is longer than the timer period of most systems. */
const SAMPLE_MS = 300
const MIN_CORES = 0.001

export default defineNodeFault({
  summary: 'limits the CPU time of nodes',
  schema: z.union([
    /** An absolute limit; 1 is one full core. */
    z.strictObject({ targets, cores: z.number().min(MIN_CORES).max(64) }),
    /** A limit as a fraction of each node's current usage. */
    z.strictObject({ targets, share: z.number().min(0.01).max(0.99) }),
  ]),
  needs: ['cpu', 'processes'],
  acts: 'resources',
  evidence: 'the limits in the kernel’s control groups, and its count of throttled periods',
  plan: (topology, random, nth) => ({
    targets: planTargets(topology, random, nth, 'all'),
    share: random.pick([0.1, 0.3, 0.6]),
  }),
  /** @returns each node's limit in cores, and its throttle count before the injection */
  async inject(cluster, nodes, plan) {
    const limits =
      'cores' in plan
        ? nodes.map(() => plan.cores)
        : (await measureCores(cluster, nodes)).map((cores) =>
            Math.max(MIN_CORES, Math.round(cores * plan.share * 1e4) / 1e4),
          )
    const before = (await readCpu(cluster, nodes)).map(({ throttled }) => throttled)
    await cluster.resources.limitCpu(Object.fromEntries(nodes.map((name, index) => [name, limits[index]!])))
    return { limits, before }
  },
  async observe(cluster, { targets, done: { limits, before } }) {
    const now = await readCpu(cluster, targets)
    const limited = now.filter(({ limitCores = 64 }, index) => isLimit(limitCores, limits[index]!)).length
    const throttled = now.map((usage, index) => countSince(usage.throttled, before[index]!))
    const found = now.map(({ limitCores }, index) => limitCores ?? limits[index])
    const description = `nodes limited to ${found.join(', ')} cores, throttled ${throttled.join(', ')} times so far`
    const { held, summary } = buildEvidenceFromCount(limited, targets, description)
    return { held: held && throttled.some((times) => times > 0), summary }
  },
  heal: async (cluster) => cluster.resources.liftCpu(),
  async healed(cluster, { targets, done: { before } }) {
    const now = await readCpu(cluster, targets)
    const unlimited = now.filter(({ limitCores }) => limitCores === undefined).length
    const throttled = now.map((usage, index) => countSince(usage.throttled, before[index]!))
    const description = `nodes without a limit, throttled ${throttled.join(', ')} times`
    return buildEvidenceFromCount(unlimited, targets, description, { throttled })
  },
})

/** Where systemd manages the control groups, it may round a limit up to a whole percent. */
const isLimit = (found: number, wanted: number): boolean =>
  [wanted, Math.ceil(100 * wanted) / 100].some((one) => Math.abs(found - one) < MIN_CORES / 2)

const readCpu = (cluster: ClusterWith<'resources'>, nodes: readonly string[]) =>
  Promise.all(nodes.map(async (name) => (await cluster.resources.cpu(name)) ?? { throttled: 0 }))

/**
 * Returns how much a counter has grown. A lower value means that the node restarted and the counter began again at 0.
 */
const countSince = (now: number, before: number): number => (now < before ? now : now - before)

/** Measures each node's current CPU usage, in cores. */
const measureCores = async (
  cluster: ClusterWith<'processes'>,
  nodes: readonly string[],
): Promise<readonly number[]> => {
  const begun = monotonicMs()
  const before = await readStates(cluster, nodes)
  await cluster.sleep(SAMPLE_MS)
  const after = await readStates(cluster, nodes)
  const ms = monotonicMs() - begun
  return after.map(({ cpuNs = 0 }, index) => Math.max(0, cpuNs - (before[index]!.cpuNs ?? 0)) / 1e6 / ms)
}
