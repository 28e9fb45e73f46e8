/**
 * Drops some packets, singly or in bursts, like a bad cable or an overloaded switch. TCP retransmits and slows down;
 * UDP protocols and those with short timeouts lose messages. The receiver's kernel drops the packets, so the sender
 * gets no error.
 */
import { z } from 'zod'
import { defineLinkFault, linksSchema, planLinks } from './links.ts'
import { compareRoundTrips, isPlausibleCount, lossRate, TOLERATED_LOSS_RATE } from './round-trips.ts'

export default defineLinkFault({
  kind: 'loss',
  summary: 'drops network packets, single ones or in bursts',
  schema: z.strictObject({
    links: linksSchema,
    percent: z.number().min(0.01).max(100).default(20),
    /** The number of consecutive packets in each loss. By default, packets are dropped independently. */
    burst: z.int().min(2).max(1000).exactOptional(),
  }),
  evidence: 'the kernel’s count of dropped packets, and echo requests over other links',
  plan: (topology, random, nth) => ({
    links: planLinks(topology, random, nth),
    percent: random.pick([1, 5, 20, 40]),
    ...(random.float() < 0.3 ? { burst: random.pick([5, 20]) } : {}),
  }),
  async check(cluster, { percent, burst = 1 }, shaped) {
    const { others } = await compareRoundTrips(cluster, shaped, { count: 100 })
    const worstOtherLoss = Math.max(0, ...others.map(lossRate))
    const worstPercent = (100 * worstOtherLoss).toFixed(1)
    const counts = await cluster.traffic.counts('loss')
    const packets = counts.reduce((sum, count) => sum + count.packets, 0)
    const lost = counts.reduce((sum, count) => sum + count.touched, 0)
    const planned = (packets * percent) / 100
    // Allow for two unfinished bursts per link: one for IPv4 and one for IPv6.
    const burstTolerance = burst > 1 ? 2 * burst * shaped.length : 1
    const isAsPlanned =
      packets > 0 &&
      (lost > 0 || planned < 5) &&
      (isPlausibleCount(lost, packets, percent, burst) || Math.abs(lost - planned) <= burstTolerance)
    return {
      held: worstOtherLoss <= TOLERATED_LOSS_RATE && (shaped.length === 0 ? counts.length === 0 : isAsPlanned),
      summary:
        shaped.length === 0
          ? `${others.length} connections lost at most ${worstPercent} %`
          : `the kernel dropped ${lost} of ${packets} packets over ${shaped.length} links (planned: ${percent} %); ` +
            `${others.length} other connections lost at most ${worstPercent} %`,
    }
  },
})
