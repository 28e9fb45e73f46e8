/**
 * Delays some packets, so that later ones overtake them. TCP restores the order at some cost in latency; UDP protocols
 * see the packets out of order.
 */
import { z } from 'zod'
import { defineLinkFault, linksSchema, planLinks } from './links.ts'
import { compareRoundTrips, isPlausibleCount, percentOfRoundTripsAffected, type RoundTrip } from './round-trips.ts'

export default defineLinkFault({
  kind: 'reorder',
  summary: 'reorders network packets',
  schema: z.strictObject({
    links: linksSchema,
    percent: z.number().min(1).max(99).default(25),
    /** How long the selected packets are delayed. */
    gapMs: z.number().min(10).max(10_000).default(50),
  }),
  evidence: 'replies to echo requests overtake each other on the affected links only',
  plan: (topology, random, nth) => ({
    links: planLinks(topology, random, nth),
    percent: random.pick([5, 25, 50]),
    gapMs: random.pick([20, 50, 100]),
  }),
  async check(cluster, { percent, gapMs }, shaped) {
    const options = { count: 150, gapMs: 3, waitMs: 2 * gapMs + 500 }
    const { within, others } = await compareRoundTrips(cluster, shaped, options)
    // A reply counts as late from 90 % of the delay, because one process applies the delay and another one measures it.
    const countLate = (trips: readonly RoundTrip[]): number =>
      trips.flatMap(({ replies }) => replies.filter(({ ms }) => ms >= 0.9 * gapMs)).length
    const overtaken = within.reduce((sum, trip) => sum + keepOvertakenReplies(trip).replies.length, 0)
    const answers = others.reduce((sum, { replies }) => sum + replies.length, 0)
    // On unaffected links, count only late replies that were also overtaken. A busy host delays replies too, but keeps
    // their order.
    const lateElsewhere = countLate(others.map(keepOvertakenReplies))
    const isAsPlanned = within.every((trip) => {
      const { length } = trip.replies
      const expected = percentOfRoundTripsAffected(percent, trip.ways)
      const late = countLate([trip])
      const latePercent = (100 * late) / length
      if (isPlausibleCount(late, length, expected)) return true
      // A busy host adds delays of its own. Allow 10 percentage points more, or any number if the overtaken replies fit
      // the plan.
      const isOrderAsPlanned = isPlausibleCount(countLate([keepOvertakenReplies(trip)]), length, expected)
      return latePercent > expected && (latePercent < expected + 10 || isOrderAsPlanned)
    })
    return {
      held:
        isAsPlanned &&
        (shaped.length === 0 || overtaken > 0) &&
        lateElsewhere <= (answers * Math.min(percent, 20)) / 100 / 2,
      summary:
        `${overtaken} replies were overtaken on ${within.length} affected connections, ${countLate(within)} late by ` +
        `${gapMs} ms; on ${others.length} others, ${lateElsewhere} of ${answers} were late`,
    }
  },
})

/** Keeps only the replies that arrived after the reply to a later request. */
const keepOvertakenReplies = (trip: RoundTrip): RoundTrip => {
  let latest = -1
  const replies = trip.replies.filter(({ sequence }) => {
    const isOvertaken = sequence < latest
    latest = Math.max(latest, sequence)
    return isOvertaken
  })
  return { ...trip, replies }
}
