/**
 * Isolates the leader from the other nodes but not from its clients, then heals the network. Any write that the leader
 * acknowledged in the meantime must survive. This partition finds the most bugs.
 */
import { defineTemplate } from '../../harness/index.ts'

export default defineTemplate({
  summary: 'repeatedly isolates the leader, then heals the network',
  source: 'Alquraan et al., OSDI 2018 (most partition failures need one isolated node); aphyr, Redis 2013',
  parameters: {
    for: {
      type: 'number',
      summary: 'duration of each partition',
      unit: 's',
      min: 0.5,
      max: 600,
      default: 8,
    },
    quiet: {
      type: 'number',
      summary: 'time before each partition',
      unit: 's',
      min: 0.5,
      max: 600,
      default: 5,
    },
    times: { type: 'integer', summary: 'number of partitions', min: 1, max: 100, default: 2 },
  },
  needs: { nodes: 2, primaries: true },
  schedule: ({ for: length, quiet, times }) => ({
    episodes: Array.from({ length: times }, (_, nth) => ({
      at: quiet + nth * (length + quiet),
      for: length,
      fault: 'partition',
      plan: { shape: 'isolate', targets: 'primary' },
    })),
  }),
})
