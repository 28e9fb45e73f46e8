/**
 * Partitions and packet faults on the simulated network. They take effect at once, and evidence is read from its state.
 */
import type { Network } from '../../../plugin/capabilities/network.ts'
import { CLIENTS, type Traffic } from '../../../plugin/capabilities/traffic.ts'
import type { SimNetwork } from './network.ts'

export const createSimLinks = (network: SimNetwork, nodes: ReadonlyMap<string, unknown>): Network => ({
  setGrudge: async (grudge) => network.setGrudge(grudge),
  clear: async () => network.setGrudge({}),
  countDropped: async () => network.dropped,
  probe: async () => {
    const ends = [...nodes.keys(), CLIENTS]
    return ends.flatMap((to) =>
      ends
        .filter((from) => from !== to)
        .map((from) => {
          const outcome = network.isCut(from, to) ? 'dropped' : 'delivered'
          return { from, to, outcome } as const
        }),
    )
  },
})

export const createSimTraffic = (network: SimNetwork): Traffic => ({
  shape: async (links, shaping) => network.shape(links, shaping),
  clear: async (kind) => network.clear(kind),
  counts: async (kind) => network.counts(kind),
  countAffected: async (kind) => network.countAffected(kind),
  echo: async (links, options) =>
    links.map((link) => ({ link, sent: options.count, replies: network.echo(link, options) })),
  badChecksums: async () => Object.fromEntries(network.refused),
  // The simulated network has no connections to list or reset.
  connections: async () => [],
  reset: async () => [],
})
