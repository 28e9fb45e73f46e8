/**
 * Isolates a follower until the other nodes have compacted the log entries that it missed. It must then catch up from a
 * snapshot, a rarely tested code path. Set `writes` higher than the number of log entries that the system retains.
 */
import { defineTemplate } from '../../harness/index.ts'

export default defineTemplate({
  summary: 'isolates a follower until it needs a snapshot to catch up',
  source: 'etcd-io/etcd tests/robustness, failpoint BlackholeUntilSnapshot; etcd #15271 (watch went back in time)',
  parameters: {
    writes: {
      type: 'integer',
      summary: 'number of ok operations after which it is healed',
      min: 1,
      max: 1e7,
      default: 2000,
    },
    for: {
      type: 'number',
      summary: 'longest duration of the partition',
      unit: 's',
      min: 1,
      max: 3600,
      default: 40,
    },
    quiet: {
      type: 'number',
      summary: 'time before the partition',
      unit: 's',
      min: 0.5,
      max: 600,
      default: 3,
    },
  },
  needs: { nodes: 3, primaries: true },
  schedule: ({ writes, for: length, quiet }) => ({
    episodes: [
      {
        at: quiet,
        for: length,
        until: { after: { ok: writes } },
        fault: 'partition',
        plan: { shape: 'isolate', targets: { role: 'followers', pick: 'one' } },
      },
    ],
  }),
})
