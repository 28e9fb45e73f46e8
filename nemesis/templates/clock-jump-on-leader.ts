/**
 * Sets the leader's clock alternately ahead and back. A lease that relies on a wall clock then expires early or late,
 * and the old leader may keep serving while another one is elected.
 */
import { defineTemplate } from '../../harness/index.ts'

export default defineTemplate({
  summary: 'repeatedly sets the leader’s wall clock ahead, then back',
  source: 'Kleppmann 2016 (Redlock); jepsen.io/analyses (clock skew in CockroachDB, YugabyteDB, Dgraph)',
  parameters: {
    ms: {
      type: 'integer',
      summary: 'size of the jump',
      unit: 'ms',
      min: 1,
      max: 86_400_000,
      default: 10_000,
    },
    for: {
      type: 'number',
      summary: 'duration of each jump',
      unit: 's',
      min: 0.5,
      max: 600,
      default: 6,
    },
    quiet: {
      type: 'number',
      summary: 'time before each jump',
      unit: 's',
      min: 0.5,
      max: 600,
      default: 4,
    },
    times: { type: 'integer', summary: 'number of jumps', min: 1, max: 100, default: 4 },
  },
  needs: { primaries: true },
  schedule: ({ ms, for: length, quiet, times }) => ({
    episodes: Array.from({ length: times }, (_, nth) => ({
      at: quiet + nth * (length + quiet),
      for: length,
      fault: 'clock-jump',
      plan: { targets: 'primary', ms: nth % 2 === 0 ? ms : -ms },
    })),
  }),
})
