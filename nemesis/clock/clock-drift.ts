/**
 * Makes the wall clocks of some nodes run too fast or too slow, like a bad oscillator. The drift is exaggerated, so
 * that the skew exceeds the system's tolerance within seconds. Healing resets the clocks in one step.
 */
import { z } from 'zod'
import { planTargets } from '../../harness/index.ts'
import { checkClocks, clockPlanFields, defineClockFault, nonZeroNumberSchema } from './shifts.ts'

/** The time between the two clock readings that measure the drift. */
const SAMPLE_INTERVAL_MS = 300

export default defineClockFault({
  kind: 'drift',
  summary: 'makes clocks run too fast or too slow',
  schema: z.strictObject({
    ...clockPlanFields,
    /** The drift in parts per million. At 1,000,000, the clock would run twice as fast. */
    ppm: nonZeroNumberSchema(900_000),
  }),
  evidence: 'the speed of every process’s clock, measured over a third of a second',
  effects: { clockShiftMs: 0 },
  plan: (topology, random, nth) => ({
    targets: planTargets(topology, random, nth, 'minority'),
    ppm: random.pick([-1, 1]) * random.pick(nth === 0 ? [100_000] : [500_000, 50_000, 5_000, 500]),
  }),
  skew: ({ ppm }) => ({ kind: 'drift', ppm }),
  async observe(cluster, { targets, done: { ppm, skewed } }) {
    const begun = cluster.uptimeMs()
    const before = await cluster.clocks.read(targets)
    await cluster.sleep(SAMPLE_INTERVAL_MS)
    const tookMs = cluster.uptimeMs() - begun
    const after = await cluster.clocks.read(targets)
    const gains = targets.flatMap((node) =>
      after[node]!.flatMap(({ pid, offsetMs, isSkewed }) => {
        const earlier = before[node]!.find((reading) => reading.pid === pid)
        if (earlier === undefined || !isSkewed) return []
        return [((offsetMs - earlier.offsetMs) / tookMs) * 1e6]
      }),
    )
    const matching = gains.filter((gain) => Math.abs(gain / ppm - 1) < 0.3).length
    const clocks = await checkClocks(cluster, targets, skewed, true)
    return {
      held: clocks.held && matching === gains.length,
      summary: `${matching} of ${gains.length} processes gain about ${ppm} ppm; ${clocks.summary}`,
      details: { gains, clocks: clocks.details ?? null },
    }
  },
})
