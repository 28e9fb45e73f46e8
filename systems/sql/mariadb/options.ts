/** The options that standalone MariaDB and Galera have in common. */
import type { Options, OptionValues } from '../../../harness/index.ts'

export const serverOptions = {
  isolation: {
    type: 'choice',
    summary: 'the isolation level of every transaction',
    choices: ['read-uncommitted', 'read-committed', 'repeatable-read', 'serializable'],
    default: 'repeatable-read',
  },
  'snapshot-isolation': {
    type: 'choice',
    summary:
      'whether writing a row that has changed since the snapshot fails (innodb_snapshot_isolation); stock: as in that version',
    choices: ['off', 'on', 'stock'],
    default: 'off',
  },
  flush: {
    type: 'choice',
    summary:
      'innodb_flush_log_at_trx_commit: acknowledged commits are 1 on disk, 2 written but not flushed, 0 in memory',
    choices: ['1', '2', '0'],
    default: '1',
  },
} as const satisfies Options

export type ServerOptions = OptionValues<typeof serverOptions>
