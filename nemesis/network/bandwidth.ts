/**
 * Limits the bandwidth of links, separately in each direction. Packets over the limit queue for up to 0.4 s and are
 * then dropped, as at a slow router. This hurts snapshot transfers and rebalancing, while heartbeats often still get
 * through.
 */
import { z } from 'zod'
import { defineLinkFault, linksSchema, planLinks } from './links.ts'
import { compareRoundTrips, type RoundTrip } from './round-trips.ts'

const PAYLOAD_BYTES = 1400
/** The size of one echo request on the wire, including the ICMP, IP and Ethernet headers. */
const WIRE_BITS = (PAYLOAD_BYTES + 8 + 20 + 14) * 8
/** The link's token bucket lets the first few replies through at full speed, so the measurement skips them. */
const BURST_REPLIES = 8
/** The minimum number of consecutive replies over which a rate is measured. */
const MIN_WINDOW = 20
/** Requests are sent at this multiple of the limit. */
const OFFERED_LOAD_FACTOR = 3
/** A link that is faster than this multiple of the limit counts as unlimited. */
const UNLIMITED_FACTOR = 1.5

export default defineLinkFault({
  kind: 'rate',
  summary: 'limits the bandwidth between nodes',
  schema: z.strictObject({
    links: linksSchema,
    /** The limit per link, in kbit/s. */
    kbitS: z.int().min(128).max(20_000).default(1000),
  }),
  evidence: 'throughput of large echo requests, over the limited links and over others',
  plan: (topology, random, nth) => ({
    links: planLinks(topology, random, nth),
    kbitS: random.pick([256, 1000, 4000]),
  }),
  async check(cluster, { kbitS }, shaped) {
    const perSecond = (OFFERED_LOAD_FACTOR * kbitS * 1000) / WIRE_BITS
    const { within, others } = await compareRoundTrips(cluster, shaped, {
      count: Math.ceil(perSecond * (kbitS < 1000 ? 2 : 0.7)),
      gapMs: 1000 / perSecond,
      bytes: PAYLOAD_BYTES,
      waitMs: 600,
      maxPairs: 5,
    })
    const limited = within.map(({ replies }) => measureRate(replies.slice(BURST_REPLIES)))
    const unlimited = others.map(({ replies }) => measureFastest(replies))
    const format = (rates: readonly number[]) => rates.map(Math.round).join(', ') || 'none'
    return {
      held:
        (shaped.length === 0 || limited.length > 0) &&
        limited.every((rate) => rate > 0.6 * kbitS && rate < 1.4 * kbitS) &&
        unlimited.every((rate) => rate > UNLIMITED_FACTOR * kbitS),
      summary: `kbit/s over limited links: ${format(limited)}; over others: ${format(unlimited)}; the limit is ${kbitS}`,
    }
  },
})

type Replies = RoundTrip['replies']

/** Returns the throughput between the first reply and the last, in kbit/s. */
const measureRate = (replies: Replies): number => {
  const [first, last] = [replies[0], replies.at(-1)]
  if (first === undefined || last === undefined || last.atMs <= first.atMs) return 0
  return ((replies.length - 1) * WIRE_BITS) / (last.atMs - first.atMs)
}

/**
 * Returns the highest throughput in any sliding window of replies, in kbit/s. The average would mislead: a busy host
 * slows some windows down, whereas a bandwidth limit slows all of them.
 */
const measureFastest = (replies: Replies): number => {
  const length = Math.max(MIN_WINDOW, Math.ceil(replies.length / 4))
  const windows = replies.slice(0, Math.max(1, replies.length - length + 1))
  return Math.max(...windows.map((_, at) => measureRate(replies.slice(at, at + length))))
}
