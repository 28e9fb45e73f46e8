/**
 * Classifies PostgreSQL's errors (PostgreSQL 15 manual, appendix A). Only errors of severity ERROR can be definite,
 * because they roll the transaction back. FATAL closes the connection and PANIC stops the server, possibly in the
 * middle of a commit.
 */
import { DatabaseError } from 'pg'
import { DefiniteError } from '../../../harness/index.ts'

/**
 * The SQLSTATE codes and classes (their first two characters) that prove a rollback. The following are omitted:
 * - 08 (connection exception) and 40003 (statement completion unknown): the commit may have happened;
 * - 57P01, 57P02, 57P05 (shut down, crash of another session, idle session): they are FATAL;
 * - XX000 (internal error): anything may have happened.
 */
const rolledBack: ReadonlySet<string> = new Set([
  // Data exception: a value does not fit.
  '22',
  // Integrity constraint violation.
  '23',
  // Invalid transaction state, such as 25006: a write on a standby.
  '25',
  // Invalid statement name.
  '26',
  // Transaction rollback: unspecified, serialization failure, constraint violation, and deadlock.
  '40000',
  '40001',
  '40002',
  '40P01',
  // Syntax error or access rule violation.
  '42',
  // Insufficient resources: the disk is full, out of memory, too many connections.
  '53',
  // Program limit exceeded.
  '54',
  // Object not in prerequisite state, such as 55P03: lock not available.
  '55',
  // Query cancelled.
  '57014',
  // System error, such as a disk error. (An error in the write-ahead log is a PANIC.)
  '58',
  // Configuration file error.
  'F0',
  // Corrupt table data, or a corrupt index.
  'XX001',
  'XX002',
])

/** The driver's errors for statements that it did not send. */
const neverSent: ReadonlySet<string> = new Set([
  'Client has encountered a connection error and is not queryable',
  'Client was closed and is not queryable',
])

/**
 * Returns a DefiniteError (`fail`) if the statement certainly changed nothing. Returns other errors unchanged (`info`).
 */
export const classifyError = (error: unknown): unknown => {
  if (error instanceof DatabaseError)
    return isRolledBack(error) ? new DefiniteError(`${error.code}: ${error.message}`) : error
  return error instanceof Error && neverSent.has(error.message) ? new DefiniteError(error.message) : error
}

const isRolledBack = ({ severity, code = '' }: DatabaseError): boolean =>
  severity === 'ERROR' && (rolledBack.has(code) || rolledBack.has(code.slice(0, 2)))
