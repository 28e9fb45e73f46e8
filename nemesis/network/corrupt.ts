/**
 * Flips one bit after the IP header in some packets. The TCP or UDP checksum then fails, and the receiver's kernel
 * drops the packet.
 */
import { z } from 'zod'
import { CLIENTS } from '../../harness/index.ts'
import { defineLinkFault, linksSchema, planLinks } from './links.ts'
import {
  isPlausibleCount,
  lossRate,
  measureRoundTrips,
  percentOfRoundTripsAffected,
  TOLERATED_LOSS_RATE,
} from './round-trips.ts'

export default defineLinkFault({
  kind: 'corrupt',
  summary: 'corrupts network packets (one wrong bit)',
  schema: z.strictObject({ links: linksSchema, percent: z.number().min(1).max(100).default(10) }),
  evidence: 'the kernel’s count of wrong checksums, and unanswered echo requests',
  plan: (topology, random, nth) => ({
    links: planLinks(topology, random, nth),
    percent: random.pick([1, 5, 20]),
  }),
  async check(cluster, { percent }, shaped) {
    const before = await cluster.traffic.badChecksums()
    const trips = await measureRoundTrips(cluster, shaped, { count: 200 })
    const after = await cluster.traffic.badChecksums()
    const badChecksums = Object.keys(after).reduce((sum, name) => sum + after[name]! - (before[name] ?? 0), 0)
    // Skip links with no replies at all: another fault may have cut them.
    const damaged = trips.filter(({ ways, replies }) => ways > 0 && (replies.length > 0 || percent === 100))
    const lost = damaged.reduce((sum, trip) => sum + Math.round(lossRate(trip) * trip.sent), 0)
    const others = trips.filter(({ ways, replies }) => ways === 0 && replies.length > 0)
    const worstOtherLoss = Math.max(0, ...others.map(lossRate))
    const isAsPlanned = damaged.every((trip) =>
      isPlausibleCount(lossRate(trip) * trip.sent, trip.sent, percentOfRoundTripsAffected(percent, trip.ways)),
    )
    const hitsNode = shaped.some(({ to }) => to !== CLIENTS)
    return {
      held:
        worstOtherLoss <= TOLERATED_LOSS_RATE &&
        isAsPlanned &&
        (shaped.length === 0 ? badChecksums === 0 : lost > 0 && (badChecksums > 0 || !hitsNode)),
      summary:
        `the nodes’ kernels counted ${badChecksums} wrong checksums; ${lost} echo requests over ` +
        `${damaged.length} affected connections had no answer, on others at most ${(100 * worstOtherLoss).toFixed(1)} %`,
    }
  },
})
