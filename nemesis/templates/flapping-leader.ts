/**
 * Isolates each new leader soon after its election, and reconnects it once the next one is elected. This repeatedly
 * produces stale leaders, competing terms and clients that talk to the wrong leader.
 */
import { defineTemplate } from '../../harness/index.ts'

export default defineTemplate({
  summary: 'isolates each new leader as soon as it is elected, and reconnects the previous one',
  source: 'Alquraan et al., OSDI 2018 (leader election and stale leaders); Raft dissertation §9.6 (disruptive servers)',
  parameters: {
    for: {
      type: 'number',
      summary: 'longest isolation if no new leader is elected',
      unit: 's',
      min: 0.5,
      max: 600,
      default: 8,
    },
    after: {
      type: 'number',
      summary: 'isolation after a new leader is elected',
      unit: 's',
      min: 0,
      max: 60,
      default: 0.5,
    },
    up: {
      type: 'number',
      summary: 'time between two partitions',
      unit: 's',
      min: 0,
      max: 600,
      default: 1,
    },
    times: { type: 'integer', summary: 'number of partitions', min: 1, max: 100, default: 5 },
  },
  needs: { nodes: 3, primaries: true },
  schedule: ({ for: length, after, up, times }) => ({
    episodes: Array.from({ length: times }, (_, nth) => ({
      ...(nth === 0 ? { at: 3 } : { when: { on: 'healed' as const, episode: nth - 1, plus: up } }),
      for: length,
      until: { on: 'leader-change', plus: after },
      fault: 'partition',
      plan: { shape: 'isolate', targets: 'primary' },
    })),
  }),
})
