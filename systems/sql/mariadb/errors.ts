/**
 * Classifies the errors of MariaDB and MySQL. An error is definite if it proves that a single statement or a COMMIT had
 * no effect.
 */
import { DefiniteError } from '../../../harness/index.ts'

/**
 * The error numbers that prove a rollback (MariaDB 10.11, "MariaDB Error Code Reference").
 * The following are omitted, because the transaction may have committed:
 * - 1053 (shutdown in progress), 1317 (interrupted), 1927 (connection killed), 1969 (statement time-out);
 * - 1180 (error during COMMIT): with Galera the other nodes may commit;
 * - 3100, 3101 (Group Replication rolled back during COMMIT): a node that leaves the group says so too, although the
 *   others may commit;
 * - 1105 (unknown error), 1158 to 1161 (the network).
 */
const rolledBack: ReadonlySet<number> = new Set([
  // Deadlock; with Galera also a conflict with a transaction of another node.
  1213,
  // Lock wait timeout.
  1205,
  // The row has changed since it was read (innodb_snapshot_isolation).
  1020,
  // The Galera node is not ready.
  1047,
  // Group Replication did not begin the transaction, because the node is not online or could not wait for earlier ones.
  3796, 3797,
  // The server, or the transaction, is read-only.
  1290, 1792, 1836,
  // Invalid or duplicate values.
  1048, 1062, 1264, 1406, 1451, 1452,
  // Invalid statements: syntax, names, privileges.
  1044, 1046, 1049, 1054, 1064, 1142, 1146,
  // A table, the lock table or the list of connections is full.
  1114, 1206, 1040, 1203,
])

/**
 * Returns a DefiniteError (`fail`) if the statement certainly changed nothing. Returns other errors unchanged (`info`).
 */
export const classifyError = (error: unknown): unknown => {
  if (!(error instanceof Error)) return error
  const { errno, sqlState } = error as { readonly errno?: unknown; readonly sqlState?: unknown }
  // Require an SQLSTATE, which only the server's errors have. Errors of the operating system also have an `errno`.
  if (typeof errno === 'number' && typeof sqlState === 'string' && rolledBack.has(errno))
    return new DefiniteError(`${errno}: ${error.message}`)
  return error.message.startsWith(NEVER_SENT) ? new DefiniteError(error.message) : error
}

/** The driver's error for a statement that it did not send. */
const NEVER_SENT = "Can't add new command when connection is in closed state"
