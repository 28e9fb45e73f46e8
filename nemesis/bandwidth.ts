/**
 * Limits the bandwidth of links, separately in each direction. Packets over the limit queue for up to 0.4 s and are then
 * dropped, as at a slow router. This hurts snapshot transfers and rebalancing, while heartbeats often still get through.
 */
import { z } from 'zod'
import { defineLinkFault, links, planLinks } from './shared/links.ts'
import { compareRoundTrips, type RoundTrip } from './shared/round-trips.ts'

const BYTES = 1400
/** The size of one echo request on the wire, including the ICMP, IP and Ethernet headers. */
const WIRE_BITS = (BYTES + 8 + 20 + 14) * 8
/** The link's token bucket lets the first few replies through at full speed, so the measurement skips them. */
const BUCKET = 8
/** The minimum number of consecutive replies over which a rate is measured. */
const STRETCH = 20
/** Requests are sent at this multiple of the limit. */
const OFFERED = 3
/** A link that is faster than this multiple of the limit counts as unlimited. */
const UNLIMITED = 1.5

export default defineLinkFault({
  kind: 'rate',
  summary: 'limits the bandwidth between nodes',
  schema: z.strictObject({
    links,
    /** The limit per link, in kbit/s. */
    kbitS: z.int().min(128).max(20_000),
  }),
  evidence: 'throughput of large echo requests, over the limited links and over others',
  plan: (topology, random, nth) => ({
    links: planLinks(topology, random, nth),
    kbitS: random.pick([256, 1000, 4000]),
  }),
  async check(cluster, { kbitS }, shaped) {
    const perSecond = (OFFERED * kbitS * 1000) / WIRE_BITS
    const { within, others } = await compareRoundTrips(cluster, shaped, {
      count: Math.ceil(perSecond * (kbitS < 1000 ? 2 : 0.7)),
      gapMs: 1000 / perSecond,
      bytes: BYTES,
      waitMs: 600,
      most: 5,
    })
    const limited = within.map(({ replies }) => measureRate(replies.slice(BUCKET)))
    const unlimited = others.map(({ replies }) => measureFastest(replies))
    const format = (rates: readonly number[]) => rates.map(Math.round).join(', ') || 'none'
    return {
      held:
        (shaped.length === 0 || limited.length > 0) &&
        limited.every((rate) => rate > 0.6 * kbitS && rate < 1.4 * kbitS) &&
        unlimited.every((rate) => rate > UNLIMITED * kbitS),
      summary: `kbit/s over limited links: ${format(limited)}; over others: ${format(unlimited)}; the limit is ${kbitS}`,
    }
  },
})

type Replies = RoundTrip['replies']

/** kbit/s from the first reply to the last. */
const measureRate = (replies: Replies): number => {
  const [first, last] = [replies[0], replies.at(-1)]
  if (first === undefined || last === undefined || last.atMs <= first.atMs) return 0
  return ((replies.length - 1) * WIRE_BITS) / (last.atMs - first.atMs)
}

/** The highest rate over a sliding window, in kbit/s. A busy host sends unevenly, but a limited link is slow in every window. */
const measureFastest = (replies: Replies): number => {
  const length = Math.max(STRETCH, Math.ceil(replies.length / 4))
  const stretches = replies.slice(0, Math.max(1, replies.length - length + 1))
  return Math.max(...stretches.map((_, at) => measureRate(replies.slice(at, at + length))))
}
