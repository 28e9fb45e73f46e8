/**
 * Limits the disk throughput of some nodes' processes. Syncs are throttled, but writes to the page cache are only
 * slowed once they are written back. A node that restarts during the fault is no longer limited.
 */
import { z } from 'zod'
import { type ClusterWith, type Evidence, targets } from '../../harness/index.ts'
import { chooseNodesWithDisks, planDiskTargets, remarkOnIdleDisks } from '../shared/disks.ts'
import { defineNodeFault } from '../shared/nodes.ts'

/**
 * The measured rate may exceed the limit by this factor: the measurement lasts only half a second, including the
 * ramp-up.
 */
const TOLERANCE = 1.5

export default defineNodeFault({
  summary: 'limits the disk throughput of nodes',
  schema: z.strictObject({
    targets,
    /** The throughput limit. It applies separately to reads and to writes. */
    bytesPerSecond: z
      .int()
      .min(16_384)
      .max(2 ** 40),
  }),
  needs: ['disk-rate'],
  harm: 'may-end-targets',
  effects: { slows: 'disk', failsNoCall: true },
  acts: 'disk',
  weight: 4,
  evidence: 'speed of uncached writes by a process under the node’s limit',
  plan: (topology, random, nth) => ({
    targets: planDiskTargets(topology, random, nth, 'minority'),
    bytesPerSecond: random.pick([65_536, 262_144, 1_048_576]),
  }),
  choose: chooseNodesWithDisks,
  async inject(cluster, targets, { bytesPerSecond }) {
    await cluster.disks.throttle(targets, bytesPerSecond)
    return { targets, bytesPerSecond }
  },
  observe: (cluster, { done }) => checkRates(cluster, done, true),
  mayMiss: true,
  remark: remarkOnIdleDisks('slowed'),
  heal: async (cluster) => cluster.disks.unthrottle(),
  healed: (cluster, { done }) => checkRates(cluster, done, false),
})

const checkRates = async (
  cluster: ClusterWith<'disks'>,
  done: { readonly targets: readonly string[]; readonly bytesPerSecond: number },
  isLimited: boolean,
): Promise<Evidence> => {
  const { targets, bytesPerSecond } = done
  const halfSecondBytes = Math.max(16_384, Math.floor(bytesPerSecond / 2))
  const measure = (name: string): Promise<number> =>
    cluster.disks.writeRate(name, halfSecondBytes).catch(async (error: unknown) => {
      // Another fault may have ended the node, and its limit with it.
      if ((await cluster.processes?.state(name))?.state === 'gone') return Infinity
      throw error
    })
  const rates = await Promise.all(targets.map(measure))
  const formatted = rates.map(
    (rate, index) => `${targets[index]} ${rate === Infinity ? 'is down' : Math.round(rate / 1024)}`,
  )
  return {
    held: rates.every((rate) => rate <= bytesPerSecond * TOLERANCE === isLimited),
    summary: `KiB/s written: ${formatted.join(', ')}; the limit is ${Math.round(bytesPerSecond / 1024)}`,
  }
}
