/**
 * Delays every packet of some links, by a time that varies (jitter). Packets with different delays overtake each other,
 * as with netem. This finds timeouts that are tuned to a fast network, and leaders that are slow but not dead.
 */
import { z } from 'zod'
import { defineLinkFault, linksSchema, planLinks } from './links.ts'
import { compareRoundTrips, medianRoundTripMs, type RoundTrip } from './round-trips.ts'

export default defineLinkFault({
  kind: 'delay',
  summary: 'delays network packets, with jitter',
  weight: 4,
  effects: { slows: 'links' },
  schema: z
    .strictObject({
      links: linksSchema,
      /** The delay in each direction. */
      ms: z.number().min(5).max(60_000).default(100),
      /**
       * How much the delay varies: half the range of a uniform distribution, or the standard deviation of the others.
       */
      jitterMs: z.number().min(0).default(0),
      distribution: z.enum(['uniform', 'normal', 'pareto']).default('uniform'),
    })
    .refine(({ ms, jitterMs }) => jitterMs <= ms, {
      path: ['jitterMs'],
      message: 'expected at most `ms`: no packet can arrive before it was sent',
    }),
  evidence: 'round-trip times of echo requests, over the delayed links and over others',
  plan: (topology, random, nth) => {
    const ms = random.pick([20, 50, 100, 200, 500])
    return {
      links: planLinks(topology, random, nth),
      ms,
      jitterMs: random.pick([0, ms / 10, ms / 2]),
      distribution: random.pick(['uniform', 'normal', 'pareto'] as const),
    }
  },
  async check(cluster, { ms, jitterMs }, shaped) {
    const waitMs = 2 * (ms + 5 * jitterMs) + 500
    const { within, others } = await compareRoundTrips(cluster, shaped, {
      count: 20,
      gapMs: 5,
      waitMs,
    })
    // The lower bound is tight, because a busy host can only lengthen a delay. It leaves room for the jitter, which
    // also moves the median of a few packets.
    const minDelayMs = 0.9 * ms - 0.5 * jitterMs - 1
    const isAsPlanned = (trip: RoundTrip): boolean => {
      const median = medianRoundTripMs(trip)
      if (trip.ways === 0) return median < Math.max(minDelayMs, 3)
      return median >= trip.ways * minDelayMs && median <= 2 * trip.ways * (ms + jitterMs) + 50
    }
    const wrong = [...within, ...others].filter((trip) => !isAsPlanned(trip))
    return {
      held: wrong.length === 0 && (shaped.length === 0 || within.length > 0),
      summary:
        `median round trips: ${formatRange(within)} over ${within.length} delayed connections, ` +
        `${formatRange(others)} over ${others.length} others`,
      details: { wrong: wrong.map((trip) => ({ ...trip.link, ms: medianRoundTripMs(trip) })) },
    }
  },
})

const formatRange = (trips: readonly RoundTrip[]): string => {
  const medians = trips.map(medianRoundTripMs)
  return medians.length === 0 ? 'none' : `${Math.min(...medians).toFixed(1)} to ${Math.max(...medians).toFixed(1)} ms`
}
