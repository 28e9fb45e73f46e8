/** The options of PostgreSQL with Patroni. */
import type { Options, OptionValues } from '../../../harness/index.ts'
import { listsOption } from '../clients.ts'
import { generatedSqlOptions } from '../generated/setup.ts'
import { writesOption } from '../postgres/dialect.ts'
import { isolation } from '../postgres/isolation.ts'

export const patroniOptions = {
  replication: {
    type: 'choice',
    summary: 'whether a commit waits for a standby (synchronous_mode, synchronous_mode_strict)',
    choices: ['asynchronous', 'synchronous'],
    default: 'asynchronous',
  },
  waits: {
    type: 'choice',
    summary: 'with synchronous replication: all commits wait, or not those of the clients of every other node',
    choices: ['all', 'some'],
    default: 'all',
  },
  reads: {
    type: 'choice',
    summary: "server for read-only transactions: the primary, a standby (may be stale), or the client's own node",
    choices: ['primary', 'standby', 'own'],
    default: 'primary',
  },
  'cancel-after-ms': {
    type: 'integer',
    summary: 'query timeout of the clients; also cancels a commit that waits for a standby; 0: none',
    unit: 'ms',
    min: 0,
    max: 3_600_000,
    default: 0,
  },
  warnings: {
    type: 'choice',
    summary: 'a commit with the warning "might not have been replicated" is info (heeded) or ok (ignored)',
    choices: ['heeded', 'ignored'],
    default: 'heeded',
  },
  'lease-s': {
    type: 'integer',
    summary: "lease of the primary (Patroni's ttl; its default is 30, and from 3.2 on it is at least 20)",
    unit: 's',
    min: 3,
    max: 3600,
    default: 10,
  },
  isolation,
  writes: writesOption,
  lists: listsOption,
  ...generatedSqlOptions,
} as const satisfies Options

export type PatroniOptions = OptionValues<typeof patroniOptions>
