/** The options of Redis Cluster. */
import type { Options, OptionValues } from '../../../harness/index.ts'
import { serverOptions } from '../redis-sentinel/options.ts'

export const clusterOptions = {
  ...serverOptions,
  'node-timeout-ms': {
    type: 'integer',
    summary: 'time without an answer after which the other primaries replace a primary (the default of Redis: 15000)',
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    default: 2000,
  },
} as const satisfies Options

export type ClusterOptions = OptionValues<typeof clusterOptions>
