/** PostgreSQL's isolation levels, and what the manual claims for each. */
import type { Claim, Option, OptionValues } from '../../../harness/index.ts'

export const isolation = {
  type: 'choice',
  summary: 'the isolation level of every transaction',
  choices: ['read-committed', 'repeatable-read', 'serializable'],
  default: 'read-committed',
} as const satisfies Option

const levels: Readonly<Record<string, Claim>> = {
  'read-committed': {
    model: 'read-committed',
    says: 'a query "sees only data committed before the query began" (PostgreSQL 15, 13.2.1)',
  },
  'repeatable-read': {
    model: 'snapshot-isolation',
    says:
      'repeatable read is "implemented using a technique known in academic database literature" as ' +
      'Snapshot Isolation (PostgreSQL 15, 13.2.2)',
  },
  serializable: {
    model: 'serializable',
    says:
      'serializable "emulates serial transaction execution for all committed transactions" ' +
      '(PostgreSQL 15, 13.2.3)',
  },
}

/** Returns the chosen isolation level in SQL syntax, such as `repeatable read`. */
export const getSqlIsolationLevel = ({ isolation: level = isolation.default }: OptionValues): string =>
  String(level).replace('-', ' ')

export const transactionClaim = (level: string): Claim => levels[level]!
