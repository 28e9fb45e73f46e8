/**
 * Accounts as rows. Like many applications, a transfer reads both balances, computes the new ones and writes them. It
 * relies on the isolation level to prevent concurrent changes.
 */
import { type BankCall, DefiniteError } from '../../../harness/index.ts'
import { parseInteger } from '../../shared/clients.ts'
import { type Connection, runTransaction, type SqlDataType, type Statement } from '../connection.ts'
import type { Dialect } from '../dialect.ts'

const balance: Statement = { name: 'balance', text: 'SELECT balance FROM accounts WHERE id = ?' }

const readAll: Statement = { name: 'balances', text: 'SELECT id, balance FROM accounts' }

/** The statements on accounts. */
export interface Accounts {
  /** Does nothing if the account exists. */
  open(connection: Connection, account: string, amount: number): Promise<unknown>
  /** Returns undefined if the account does not exist. */
  read(connection: Connection, account: string): Promise<number | undefined>
  readAll(connection: Connection): Promise<Readonly<Record<string, number>>>
  write(connection: Connection, account: string, amount: number): Promise<unknown>
}

export const fixedAccounts = ({ orNothing, update }: Dialect): Accounts => {
  const open: Statement = {
    name: 'open',
    text: `INSERT INTO accounts (id, balance) VALUES (?, ?) ${orNothing}`,
  }
  const setBalance: Statement = { name: 'set-balance', text: update('accounts', 'balance') }
  return {
    open: (connection, account, amount) => connection.run(open, [account, amount]),
    read: async (connection, account) => {
      const [row] = await connection.run(balance, [account])
      return row && parseInteger(row[0])
    },
    readAll: async (connection) => {
      const rows = await connection.run(readAll)
      return Object.fromEntries(rows.map(([account, amount]) => [account, parseInteger(amount)]))
    },
    write: (connection, account, amount) => connection.run(setBalance, [amount, account]),
  }
}

export const bankInSql =
  (accounts: Accounts): SqlDataType<BankCall> =>
  ({ reads, writes }) => {
    const balanceOf = async (account: string): Promise<number> => {
      const amount = await accounts.read(writes, account)
      if (amount === undefined) throw new DefiniteError(`there is no account ${account}`)
      return amount
    }
    return (call) => {
      switch (call.f) {
        case 'open':
          return runTransaction(writes, async () => {
            for (const [account, amount] of Object.entries(call.value))
              await accounts.open(writes, account, amount ?? 0)
            return call.value
          })
        case 'read':
          return runTransaction(reads, () => accounts.readAll(reads))
        case 'transfer':
          return runTransaction(writes, async () => {
            const { from, to, amount } = call.value
            const [has, other] = [await balanceOf(from), await balanceOf(to)]
            if (has < amount) throw new DefiniteError(`${from} has ${has}, less than ${amount}`)
            await accounts.write(writes, from, has - amount)
            await accounts.write(writes, to, other + amount)
            return call.value
          })
      }
    }
  }
