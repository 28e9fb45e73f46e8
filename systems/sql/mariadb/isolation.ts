/** MariaDB's isolation levels, and what the manual claims for each. */

import type { Claim } from '../../../harness/index.ts'
import type { ServerOptions } from './options.ts'

const levels: Readonly<Record<string, Claim>> = {
  'read-uncommitted': {
    model: 'read-uncommitted',
    says: 'SELECT takes no locks and reads what is not committed yet (MariaDB, SET TRANSACTION)',
  },
  'read-committed': {
    model: 'read-committed',
    says: 'every consistent read has a fresh snapshot of its own (MariaDB, SET TRANSACTION)',
  },
  'repeatable-read': {
    model: 'repeatable-read',
    says:
      '"All consistent reads within the same transaction read the snapshot established by the first ' +
      'read" (MariaDB, REPEATABLE READ)',
  },
  serializable: {
    model: 'serializable',
    says:
      'as repeatable read, but "InnoDB implicitly converts all plain SELECT statements to SELECT ... ' +
      'LOCK IN SHARE MODE" (MariaDB, SERIALIZABLE)',
  },
}

const snapshots: Claim = {
  model: 'snapshot-isolation',
  says:
    'innodb_snapshot_isolation=ON: a transaction at repeatable read that would write over what its snapshot ' +
    'does not show is rolled back (error 1020)',
}

export const transactionClaim = (options: ServerOptions): Claim => {
  const level = options.isolation
  return level === 'repeatable-read' && options['snapshot-isolation'] === 'on' ? snapshots : levels[level]!
}
