/**
 * The predicate workload in SQL. A transaction searches two tables for rows with a given key, and inserts a row if it finds
 * none.
 */
import { DefiniteError, type PredicateCall } from '../../../harness/index.ts'
import { parseInteger } from '../../shared/clients.ts'
import { type Connection, runTransaction, type SqlDataType, type Statement } from '../connection.ts'

const select = (table: 'a' | 'b'): Statement => ({
  name: `rows-${table}`,
  text: `SELECT id FROM rows_${table} WHERE owner = ?`,
})
const insert = (table: 'a' | 'b'): Statement => ({
  name: `insert-${table}`,
  text: `INSERT INTO rows_${table} (owner, id) VALUES (?, ?)`,
})

export const predicateInSql: SqlDataType<PredicateCall> =
  ({ reads, writes }) =>
  (call) => {
    const owner = Number(call.key)
    switch (call.f) {
      case 'scan':
        return runTransaction(reads, async () => [
          await rowsOf(reads, owner),
          await rowsOf(reads, owner),
        ])
      case 'insert':
        return runTransaction(writes, async () => {
          const { table, row, insertsFirst, otherTableOnly } = call.value
          if (insertsFirst) await writes.run(insert(table), [owner, row])
          const rows = await rowsOf(writes, owner, otherTableOnly && table)
          const other = rows.find((found) => found !== row)
          if (other !== undefined) throw new DefiniteError(`there is row ${other} already`)
          if (!insertsFirst) await writes.run(insert(table), [owner, row])
          return call.value
        })
    }
  }

const rowsOf = async (
  connection: Connection,
  owner: number,
  skipped?: string,
): Promise<readonly number[]> => {
  const rows: number[] = []
  for (const table of (['a', 'b'] as const).filter((one) => one !== skipped))
    for (const [row] of await connection.run(select(table), [owner])) rows.push(parseInteger(row))
  return rows
}
