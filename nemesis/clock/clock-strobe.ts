/**
 * Makes the wall clocks of some nodes alternate between the right time and a wrong one, like two time services that
 * disagree: code that subtracts two readings sees time run backwards again and again.
 */
import { z } from 'zod'
import { type ClusterWith, planTargets } from '../../harness/index.ts'
import { checkClocks, clockPlanFields, defineClockFault, drawAroundTimeouts, nonZeroNumberSchema } from './shifts.ts'

const DAY_MS = 86_400_000

/** The longest time that `observe` waits to see both the right and the wrong time. */
const MAX_SAMPLING_MS = 2500

export default defineClockFault({
  kind: 'strobe',
  summary: 'makes clocks jump back and forth between the right time and a wrong one',
  schema: z.strictObject({
    ...clockPlanFields,
    /** The offset of the wrong time. A positive value is ahead. */
    ms: nonZeroNumberSchema(DAY_MS),
    /** How long the clock shows one time before it flips to the other. */
    periodMs: z.number().min(1).max(60_000),
  }),
  evidence: 'both times, read by the node’s processes; only one if a period is longer than 1.25 s',
  effects: { clockShiftMs: ({ ms }) => ms },
  plan: (topology, random, nth) => ({
    targets: planTargets(topology, random, nth, 'minority'),
    ms:
      random.pick([-1, 1]) *
      (drawAroundTimeouts(topology, random) ?? random.pick(nth === 0 ? [1_000, 5_000] : [50, 200, 1_000, 60_000])),
    periodMs: random.pick([20, 50, 200, 1_000]),
  }),
  skew: ({ ms, periodMs }) => ({ kind: 'strobe', ms, periodMs }),
  async observe(cluster, { targets, done: { ms, periodMs, skewed } }) {
    const swings = await measureSwings(cluster, targets, periodMs)
    const clocks = await checkClocks(cluster, targets, skewed, true)
    const flipping = targets.filter((node) => swings[node]! >= Math.abs(ms) * 0.9)
    const isPeriodTooLong = 2 * periodMs > MAX_SAMPLING_MS
    return {
      held: clocks.held && (isPeriodTooLong || flipping.length === targets.length),
      summary: `both times seen on ${flipping.length} of ${targets.length} nodes; ${clocks.summary}`,
      details: { swings, clocks: clocks.details ?? null },
    }
  },
})

/** Samples the clocks for about two periods, and returns each node's largest offset minus its smallest, in ms. */
const measureSwings = async (cluster: ClusterWith<'clocks'>, nodes: readonly string[], periodMs: number) => {
  const until = cluster.uptimeMs() + Math.min(2.5 * periodMs + 100, MAX_SAMPLING_MS)
  const seen = new Map<string, number[]>(nodes.map((node) => [node, []]))
  while (cluster.uptimeMs() < until) {
    const readings = await cluster.clocks.read(nodes)
    for (const node of nodes)
      for (const { isSkewed, offsetMs } of readings[node]!) if (isSkewed) seen.get(node)!.push(offsetMs)
    await cluster.sleep(Math.min(periodMs / 3, 50))
  }
  return Object.fromEntries(
    [...seen].map(([node, ms]) => [node, ms.length === 0 ? 0 : Math.max(...ms) - Math.min(...ms)]),
  )
}
