/**
 * Connections that run single statements and transactions, and the rules for their outcomes. A transaction that ends
 * before its COMMIT was sent certainly did not happen, whatever the error. The failure of a COMMIT or of a single
 * statement is definite only for the errors that each database lists in its `errors.ts`.
 */
import { BrokenClient, type Call, DefiniteError, fullMessageOf } from '../../harness/index.ts'
import type { PerformCall } from '../shared/clients.ts'

/**
 * The connect timeout, ms. It is shorter than the operation timeout, so that a failed connect is reported as `fail`. A
 * much shorter timeout would overload servers on slow machines with repeated attempts.
 */
export const CONNECT_LIMIT_MS = 1500

/** A statement with `?` placeholders. Its name lets a server reuse the query plan. */
export interface Statement {
  readonly name: string
  readonly text: string
}

/** A result row as the driver returns it. 64-bit numbers may be strings. */
export type Row = readonly unknown[]

export interface Connection {
  /** Executes a statement in the open transaction, or on its own. @throws what the driver throws */
  run(statement: Statement, values?: readonly (string | number)[]): Promise<readonly Row[]>
  /** @throws BrokenClient if the connection's isolation level is not in force, or the driver's error */
  begin(): Promise<void>
  /** Commits the transaction. @throws DefiniteError if the server rolled it back instead, or the driver's error */
  commit(): Promise<void>
  /** Turns an error into a DefiniteError if it proves that a statement or a commit changed nothing. */
  classifyError(error: unknown): unknown
  /** Closes the connection without waiting for answers; an open transaction is rolled back. */
  close(): void
}

/** The connections of a client: for writing, and for transactions that only read. */
export interface SqlSession {
  readonly writes: Connection
  readonly reads: Connection
}

/** Implements one data type in SQL: given a client's connections, it returns the function that executes calls. */
export type SqlDataType<C extends Call> = (session: SqlSession) => PerformCall<C>

/** The weakest first. */
const LEVELS = ['read uncommitted', 'read committed', 'repeatable read', 'serializable']

/**
 * Checks the level that a server reports in a transaction. It may be stronger, as the SQL standard allows.
 * @throws BrokenClient otherwise, because an anomaly would then say nothing about the level that the test claims
 */
export const requireIsolation = (asked: string, reported: unknown): void => {
  const rank = (level: unknown): number => LEVELS.indexOf(String(level).toLowerCase().replace('-', ' '))
  if (rank(reported) >= rank(asked)) return
  throw new BrokenClient(
    `a transaction asked for the isolation level ${asked}, but the server reports ${JSON.stringify(reported) ?? 'none'}; ` +
      'connect without the pooler or proxy, or choose a level that the server has with --option isolation=LEVEL',
  )
}

/** Executes a single statement without a transaction. @throws DefiniteError when it certainly changed nothing */
export const runAutocommit = async (
  connection: Connection,
  statement: Statement,
  values: readonly (string | number)[] = [],
): Promise<readonly Row[]> => {
  try {
    return await connection.run(statement, values)
  } catch (error) {
    throw connection.classifyError(error)
  }
}

/** Runs `work` in one transaction. @throws DefiniteError when it certainly was not committed */
export const runTransaction = async <T>(connection: Connection, work: () => Promise<T>): Promise<T> => {
  let value: T
  try {
    await connection.begin()
    value = await work()
  } catch (error) {
    // Closing the connection releases the locks of the transaction.
    connection.close()
    if (error instanceof DefiniteError || error instanceof BrokenClient) throw error
    throw new DefiniteError(fullMessageOf(error), { cause: error })
  }
  try {
    await connection.commit()
  } catch (error) {
    throw connection.classifyError(error)
  }
  return value
}
