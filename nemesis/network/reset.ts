/**
 * Resets the open TCP connections over some links at both ends, like a firewall that loses its state. New connections
 * work at once. This produces requests with an unknown outcome, and finds systems that fail to reconnect.
 */
import { z } from 'zod'
import type { Link } from '../../harness/index.ts'
import { defineFault } from '../../harness/index.ts'
import { type Links, linksSchema, planLinks, resolveLinks, sharedLinkFaultFields } from './links.ts'

interface ResetRecord {
  readonly shaped: readonly Link[]
  /** The two ends of each connection that was reset. */
  readonly cut: readonly string[]
}

export default defineFault<{ readonly links: Links }, { [K in keyof ResetRecord]: ResetRecord[K] }, 'reset'>({
  summary: 'resets TCP connections',
  schema: z.strictObject({ links: linksSchema }),
  ...sharedLinkFaultFields,
  needs: ['reset'],
  evidence: 'the kernel no longer lists the connections',
  plan: (topology, random, nth) => {
    const found = planLinks(topology, random, nth)
    // Widen the random links to all links of their nodes. A reset always affects both directions, and a single pair of
    // nodes may have no open connection.
    return { links: 'of' in found ? { of: found.of, with: found.with ?? 'nodes' } : { of: 'all' } }
  },
  async inject(cluster, plan) {
    const { targets, links: shaped } = await resolveLinks(cluster, plan.links)
    return { targets, done: { shaped, cut: await cluster.traffic.reset(shaped) } }
  },
  async observe(cluster, { done: { shaped, cut } }) {
    const open = await cluster.traffic.connections(shaped)
    const stillOpen = cut.filter((connection) => open.includes(connection)).length
    return {
      held: cut.length > 0 && stillOpen === 0,
      summary: `${cut.length - stillOpen} of ${cut.length} connections reset; ${open.length - stillOpen} new ones`,
    }
  },
  // There is nothing to heal: new connections were never blocked.
  heal: async () => {},
  async healed(cluster, { done }) {
    const { length } = await cluster.traffic.connections(done.shaped)
    return { held: true, summary: `${length} connections are open over these links` }
  },
})
