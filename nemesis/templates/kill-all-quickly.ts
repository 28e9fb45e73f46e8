/**
 * Kills all nodes at once, and kills them again before they have fully recovered. Data that was only replicated in
 * memory is lost, and each recovery starts from the state that an interrupted recovery left behind.
 */
import { defineTemplate } from '../../harness/index.ts'

export default defineTemplate({
  summary: 'repeatedly kills all nodes at once, with little time to recover',
  source: 'jepsen.io/blog/2026-03-16 (Galera loses commits in a coordinated crash); apache/zookeeper#1993, #2111',
  parameters: {
    down: { type: 'number', summary: 'downtime', unit: 's', min: 0.1, max: 60, default: 1 },
    up: {
      type: 'number',
      summary: 'uptime before the next kill',
      unit: 's',
      min: 0.1,
      max: 600,
      default: 6,
    },
    times: { type: 'integer', summary: 'number of kills', min: 1, max: 100, default: 4 },
  },
  needs: {},
  schedule: ({ down, up, times }) => ({
    episodes: Array.from({ length: times }, (_, nth) => ({
      at: up + nth * (down + up),
      for: down,
      fault: 'kill',
      plan: { targets: 'all' },
    })),
  }),
})
