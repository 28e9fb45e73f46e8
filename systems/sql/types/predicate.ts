/**
 * The predicate workload in SQL. A transaction searches two tables for rows with a given key, and inserts a row if it
 * finds none.
 */
import { DefiniteError, type PredicateCall } from '../../../harness/index.ts'
import { parseInteger } from '../../shared/clients.ts'
import { type Connection, runTransaction, type SqlDataType, type Statement } from '../connection.ts'

type Table = 'a' | 'b'

/** The statements on the rows of an owner. */
export interface OwnedRows {
  search(connection: Connection, table: Table, owner: number): Promise<readonly number[]>
  insert(connection: Connection, table: Table, owner: number, row: number): Promise<unknown>
}

const select = (table: Table): Statement => ({
  name: `rows-${table}`,
  text: `SELECT id FROM rows_${table} WHERE owner = ?`,
})
const insert = (table: Table): Statement => ({
  name: `insert-${table}`,
  text: `INSERT INTO rows_${table} (owner, id) VALUES (?, ?)`,
})

export const fixedRows: OwnedRows = {
  search: async (connection, table, owner) =>
    (await connection.run(select(table), [owner])).map(([row]) => parseInteger(row)),
  insert: (connection, table, owner, row) => connection.run(insert(table), [owner, row]),
}

export const predicateInSql =
  (owned: OwnedRows): SqlDataType<PredicateCall> =>
  ({ reads, writes }) =>
  (call) => {
    const owner = Number(call.key)
    switch (call.f) {
      case 'scan':
        return runTransaction(reads, async () => [await rowsOf(owned, reads, owner), await rowsOf(owned, reads, owner)])
      case 'insert':
        return runTransaction(writes, async () => {
          const { table, row, insertsFirst, otherTableOnly } = call.value
          if (insertsFirst) await owned.insert(writes, table, owner, row)
          const rows = await rowsOf(owned, writes, owner, otherTableOnly && table)
          const other = rows.find((found) => found !== row)
          if (other !== undefined) throw new DefiniteError(`there is row ${other} already`)
          if (!insertsFirst) await owned.insert(writes, table, owner, row)
          return call.value
        })
    }
  }

const rowsOf = async (
  owned: OwnedRows,
  connection: Connection,
  owner: number,
  skipped?: string,
): Promise<readonly number[]> => {
  const rows: number[] = []
  for (const table of (['a', 'b'] as const).filter((one) => one !== skipped))
    rows.push(...(await owned.search(connection, table, owner)))
  return rows
}
