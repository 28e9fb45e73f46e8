/** The options of Redis with Sentinel. */
import type { ClientContext, Options, OptionValues } from '../../../harness/index.ts'

/** The options that Redis with Sentinel and Redis Cluster have in common. */
export const serverOptions = {
  reads: {
    type: 'choice',
    summary: 'server for reads: the primary, or a replica (may be stale)',
    choices: ['primary', 'replica'],
    default: 'primary',
  },
  wait: {
    type: 'integer',
    summary: 'number of replicas that must confirm a write (WAIT)',
    min: 0,
    max: 4,
    default: 0,
  },
  appendfsync: {
    type: 'choice',
    summary: 'when the log of writes is synced: every second, or before each answer',
    choices: ['everysec', 'always'],
    default: 'everysec',
  },
  appendonly: {
    type: 'choice',
    summary: 'persistence: a log of all writes (AOF), or only snapshots',
    choices: ['yes', 'no'],
    default: 'yes',
  },
  transactions: {
    type: 'choice',
    summary: 'how transactions are executed: MULTI and EXEC, or a Lua script',
    choices: ['multi', 'lua'],
    default: 'multi',
  },
} as const satisfies Options

export type RedisClientContext = ClientContext<typeof serverOptions>

export const sentinelOptions = {
  ...serverOptions,
  'down-after-ms': {
    type: 'integer',
    summary: "time without an answer after which Sentinel considers the primary down (Sentinel's default: 30000)",
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    default: 2000,
  },
  'failover-timeout-ms': {
    type: 'integer',
    summary: "Sentinel's failover-timeout (its default: 180000)",
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    default: 6000,
  },
} as const satisfies Options

export type SentinelOptions = OptionValues<typeof sentinelOptions>
