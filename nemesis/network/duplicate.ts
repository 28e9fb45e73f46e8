/**
 * Delivers some packets twice, as can happen when a route changes. TCP drops the copies, but UDP requests arrive twice.
 */
import { z } from 'zod'
import { defineLinkFault, linksSchema, planLinks } from './links.ts'
import { compareRoundTrips, isPlausibleCount, type RoundTrip } from './round-trips.ts'

export default defineLinkFault({
  kind: 'duplicate',
  summary: 'duplicates network packets',
  schema: z.strictObject({ links: linksSchema, percent: z.number().min(1).max(100).default(20) }),
  evidence: 'the kernel’s count of duplicates, and echo requests that are answered twice',
  plan: (topology, random, nth) => ({
    links: planLinks(topology, random, nth),
    percent: random.pick([5, 20, 50]),
  }),
  async check(cluster, { percent }, shaped) {
    const { within, others } = await compareRoundTrips(cluster, shaped, { count: 100 })
    const counts = await cluster.traffic.counts('duplicate')
    const packets = counts.reduce((sum, count) => sum + count.packets, 0)
    const copied = counts.reduce((sum, count) => sum + count.touched, 0)
    const [twice, elsewhere] = [countCopies(within), countCopies(others)]
    return {
      held:
        elsewhere === 0 &&
        (shaped.length === 0 ? counts.length === 0 : twice > 0 && isPlausibleCount(copied, packets, percent)),
      summary:
        shaped.length === 0
          ? `${elsewhere} answers came twice`
          : `the kernel copied ${copied} of ${packets} packets (planned: ${percent} %); ` +
            `${twice} answers came twice over ${shaped.length} links, ${elsewhere} over others`,
    }
  },
})

const countCopies = (trips: readonly RoundTrip[]): number =>
  trips.reduce((sum, { replies }) => sum + replies.length - new Set(replies.map((one) => one.sequence)).size, 0)
