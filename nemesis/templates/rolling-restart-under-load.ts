/**
 * Restarts every node, one after the other, and waits each time until the system serves again, as operators do at every
 * update. Vendors do not count that as a failure, so any violation is a bug.
 */
import { defineTemplate } from '../../harness/index.ts'

export default defineTemplate({
  summary: 'restarts all nodes one after the other while clients keep working',
  source: 'every system’s own upgrade guide; etcd-io/etcd tests/robustness (member replace and downgrade failpoints)',
  parameters: {
    kill: { type: 'flag', summary: 'whether nodes get SIGKILL instead of SIGTERM', default: false },
    quiet: {
      type: 'number',
      summary: 'time before each round',
      unit: 's',
      min: 0.5,
      max: 600,
      default: 4,
    },
    times: { type: 'integer', summary: 'number of rounds', min: 1, max: 100, default: 2 },
  },
  needs: {},
  schedule: ({ kill, quiet, times }) => ({
    episodes: Array.from({ length: times }, (_, nth) => ({
      ...(nth === 0 ? { at: quiet } : { when: { on: 'healed' as const, episode: nth - 1, plus: quiet } }),
      for: 0.1,
      fault: 'restart',
      plan: { targets: 'all', order: 'rolling', by: kill ? 'kill' : 'stop' },
    })),
  }),
})
