/**
 * Test helpers: two-transaction schedules that produce classic anomalies, unless the database aborts one transaction.
 */
import type { Connection } from '../connection.ts'

const read = { name: 'balance', text: 'SELECT balance FROM accounts WHERE id = ?' }
const write = { name: 'set-balance', text: 'UPDATE accounts SET balance = ? WHERE id = ?' }

/** Replaces all accounts with the given ones, each with a balance of 1. */
export const openAccounts = async (connection: Connection, ...accounts: readonly string[]): Promise<void> => {
  await connection.run({ name: 'remove', text: 'DELETE FROM accounts' })
  for (const account of accounts)
    await connection.run({ name: 'open', text: 'INSERT INTO accounts (id, balance) VALUES (?, 1)' }, [account])
}

export const readBalance = async (connection: Connection, account: string): Promise<number | undefined> => {
  const [row] = await connection.run(read, [account])
  return row === undefined ? undefined : Number(row[0])
}

/**
 * P4, lost update: both transactions read x, the first writes it and commits, then the second does the same.
 * @param meanwhile awaited before the second transaction writes
 * @returns 'both' if both commit, otherwise the second transaction's classified error
 */
export const runLostUpdate = (
  first: Connection,
  second: Connection,
  meanwhile: () => Promise<unknown> = async () => {},
): Promise<unknown> => concurrently(first, second, ['x', 'x'], meanwhile)

/**
 * G2-item, write skew: both transactions read x and y, then the first writes x and the second writes y.
 * @returns 'both' if both commit, otherwise the second transaction's classified error
 */
export const runWriteSkew = (first: Connection, second: Connection): Promise<unknown> =>
  concurrently(first, second, ['x', 'y'], async () => {})

const concurrently = async (
  first: Connection,
  second: Connection,
  [one, other]: readonly [string, string],
  meanwhile: () => Promise<unknown>,
): Promise<unknown> => {
  for (const connection of [first, second]) {
    await connection.begin()
    await readBalance(connection, 'x')
    await readBalance(connection, 'y')
  }
  await first.run(write, [2, one])
  await first.commit()
  await meanwhile()
  try {
    await second.run(write, [3, other])
    await second.commit()
    return 'both'
  } catch (error) {
    return second.classifyError(error)
  } finally {
    second.close()
  }
}
