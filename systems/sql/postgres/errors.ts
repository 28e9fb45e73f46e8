/**
 * The errors of PostgreSQL that prove that a statement or a commit changed nothing and never will (PostgreSQL 15, appendix A).
 * They must have the severity ERROR, which rolls the transaction back. FATAL ends the connection and PANIC the server,
 * possibly while the commit is being written to the disk.
 */
import { DatabaseError } from 'pg'
import { DefiniteError } from '../../../harness/index.ts'

/**
 * By SQLSTATE, or by its class, the first two characters. These are missing:
 * - 08 (connection exception) and 40003 (statement completion unknown): the commit may have happened;
 * - 57P01, 57P02, 57P05 (shut down, crash of another session, idle session): they are FATAL;
 * - XX000 (internal error): anything may have happened.
 */
const rolledBack: ReadonlySet<string> = new Set([
  // Data exception: a value does not fit.
  '22',
  // Integrity constraint violation.
  '23',
  // Invalid transaction state, above all 25006: a standby takes no writes.
  '25',
  // Invalid statement name.
  '26',
  // Transaction rollback: without a reason, serialization failure, constraint, deadlock.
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
  // Object not in the state that is needed, above all 55P03: a lock is not available.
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

/** A DefiniteError when the statement certainly changed nothing, else the error itself (`info`). */
export const classifyError = (error: unknown): unknown => {
  if (error instanceof DatabaseError)
    return isRolledBack(error) ? new DefiniteError(`${error.code}: ${error.message}`) : error
  return error instanceof Error && neverSent.has(error.message)
    ? new DefiniteError(error.message)
    : error
}

const isRolledBack = ({ severity, code = '' }: DatabaseError): boolean =>
  severity === 'ERROR' && (rolledBack.has(code) || rolledBack.has(code.slice(0, 2)))
