/**
 * Ends the open TCP connections over some links with a reset on both sides, like a firewall that forgets them. New ones are
 * possible at once, so this finds requests whose outcome the client cannot know, and systems that do not reconnect.
 */
import { z } from 'zod'
import type { Link } from '../harness/index.ts'
import { defineFault } from '../harness/index.ts'
import { type Links, linkChecks, links, planLinks, resolveLinks } from './shared/links.ts'

interface Done {
  readonly shaped: readonly Link[]
  /** The two ends of each connection that was reset. */
  readonly cut: readonly string[]
}

export default defineFault<{ readonly links: Links }, { [K in keyof Done]: Done[K] }, 'reset'>({
  summary: 'resets TCP connections',
  schema: z.strictObject({ links }),
  ...linkChecks,
  needs: ['reset'],
  evidence: 'the kernel no longer lists the connections',
  plan: (topology, random, nth) => {
    const found = planLinks(topology, random, nth)
    // A connection has both directions, and between one pair of nodes there may be none.
    return { links: 'of' in found ? { of: found.of, with: found.with ?? 'nodes' } : { of: 'all' } }
  },
  async inject(cluster, plan) {
    const { targets, links: shaped } = await resolveLinks(cluster, plan.links)
    return { targets, done: { shaped, cut: await cluster.traffic.reset(shaped) } }
  },
  async observe(cluster, { done: { shaped, cut } }) {
    const open = await cluster.traffic.connections(shaped)
    const left = cut.filter((connection) => open.includes(connection)).length
    return {
      held: cut.length > 0 && left === 0,
      summary: `${cut.length - left} of ${cut.length} connections reset; ${open.length - left} new ones`,
    }
  },
  // New connections were possible all the time.
  heal: async () => {},
  async healed(cluster, { done }) {
    const { length } = await cluster.traffic.connections(done.shaped)
    return { held: true, summary: `${length} connections are open over these links` }
  },
})
