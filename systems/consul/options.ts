/** The options of Consul. */
import type { Options, OptionValues } from '../../harness/index.ts'

export const consulOptions = {
  reads: {
    type: 'choice',
    summary:
      'consistent: the leader asks a majority whether it still leads; default: it relies on its lease; stale: any server answers',
    choices: ['consistent', 'default', 'stale'],
    default: 'consistent',
  },
  'raft-multiplier': {
    type: 'integer',
    summary:
      'scale of all time limits of Raft: 1 is recommended for production; the default of Consul, for small machines, is 5',
    min: 1,
    max: 10,
    default: 1,
  },
} as const satisfies Options

export type ConsulOptions = OptionValues<typeof consulOptions>
