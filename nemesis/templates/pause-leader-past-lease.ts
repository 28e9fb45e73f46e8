/**
 * Pauses the leader for longer than its lease, like a long garbage collection. It resumes believing that it still holds
 * the lease, and the system must reject its requests. The same goes for a client that was paused while it held a lock.
 */
import { defineTemplate } from '../../harness/index.ts'

export default defineTemplate({
  summary: 'repeatedly pauses the leader until its lease has expired',
  source: 'Kleppmann 2016 (how to do distributed locking); jepsen.io/analyses/etcd-3.4.3; etcd #15247',
  parameters: {
    ttl: {
      type: 'number',
      summary: 'duration of the lease, session or election timeout',
      unit: 's',
      min: 0.1,
      max: 300,
      default: 3,
    },
    past: {
      type: 'number',
      summary: 'further duration of the pause',
      unit: 's',
      min: 0.1,
      max: 300,
      default: 2,
    },
    quiet: {
      type: 'number',
      summary: 'time before each pause',
      unit: 's',
      min: 0.5,
      max: 600,
      default: 5,
    },
    times: { type: 'integer', summary: 'number of pauses', min: 1, max: 100, default: 3 },
  },
  needs: { primaries: true },
  schedule: ({ ttl, past, quiet, times }) => ({
    episodes: Array.from({ length: times }, (_, nth) => ({
      at: quiet + nth * (ttl + past + quiet),
      for: ttl + past,
      fault: 'pause',
      plan: { targets: 'primary' },
    })),
  }),
})
