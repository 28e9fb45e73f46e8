/**
 * Accounts as rows. Like many applications, a transfer reads both balances, computes the new ones and writes them. It relies
 * on the isolation level to prevent concurrent changes.
 */
import { type BankCall, DefiniteError } from '../../../harness/index.ts'
import { parseInteger } from '../../shared/clients.ts'
import { type Connection, runTransaction, type SqlDataType, type Statement } from '../connection.ts'
import type { Dialect } from '../dialect.ts'

const balance: Statement = { name: 'balance', text: 'SELECT balance FROM accounts WHERE id = ?' }

const readAll: Statement = { name: 'balances', text: 'SELECT id, balance FROM accounts' }

export const bankInSql = ({ orNothing, update }: Dialect): SqlDataType<BankCall> => {
  const open: Statement = {
    name: 'open',
    text: `INSERT INTO accounts (id, balance) VALUES (?, ?) ${orNothing}`,
  }
  const setBalance: Statement = { name: 'set-balance', text: update('accounts', 'balance') }
  return ({ reads, writes }) =>
    (call) => {
      switch (call.f) {
        case 'open':
          return runTransaction(writes, async () => {
            for (const [account, amount] of Object.entries(call.value))
              await writes.run(open, [account, amount ?? 0])
            return call.value
          })
        case 'read':
          return runTransaction(reads, async () => {
            const rows = await reads.run(readAll)
            return Object.fromEntries(
              rows.map(([account, amount]) => [account, parseInteger(amount)]),
            )
          })
        case 'transfer':
          return runTransaction(writes, async () => {
            const { from, to, amount } = call.value
            const [has, other] = [await balanceOf(writes, from), await balanceOf(writes, to)]
            if (has < amount) throw new DefiniteError(`${from} has ${has}, less than ${amount}`)
            await writes.run(setBalance, [has - amount, from])
            await writes.run(setBalance, [other + amount, to])
            return call.value
          })
      }
    }
}

const balanceOf = async (connection: Connection, account: string): Promise<number> => {
  const [row] = await connection.run(balance, [account])
  if (row === undefined) throw new DefiniteError(`there is no account ${account}`)
  return parseInteger(row[0])
}
