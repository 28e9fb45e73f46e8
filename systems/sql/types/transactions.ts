/**
 * Transactions that read and write several registers, or read and append to several lists. There are two ways to store
 * lists. As `text`, a list is one row, and an append changes this row without reading it. As `rows`, each element is a
 * row with a position, and an append searches for a free position. These transactions have predicate conflicts, on rows
 * that do not exist yet.
 */
import type { ListAppendCall, RwRegisterCall } from '../../../harness/index.ts'
import { parseInteger, parseIntegerOrNull } from '../../shared/clients.ts'
import { type Connection, runTransaction, type SqlDataType, type Statement } from '../connection.ts'
import type { Dialect } from '../dialect.ts'

export interface Steps {
  read(connection: Connection, key: number): Promise<unknown>
  write(connection: Connection, key: number, value: number): Promise<unknown>
}

export const transactionOf =
  <C extends ListAppendCall | RwRegisterCall>({ read, write }: Steps): SqlDataType<C> =>
  ({ reads, writes }) =>
  ({ value }) => {
    const connection = value.every(([kind]) => kind === 'r') ? reads : writes
    return runTransaction(connection, async () => {
      const seen: unknown[] = []
      for (const step of value) {
        const [kind, key, argument] = step
        if (kind === 'r') seen.push(['r', key, await read(connection, key)])
        else {
          await write(connection, key, argument)
          seen.push(step)
        }
      }
      return seen as unknown as C['value']
    })
  }

export const rwRegister = ({ upsert }: Dialect): SqlDataType<RwRegisterCall> => {
  const select: Statement = { name: 'r', text: 'SELECT value FROM txn_registers WHERE id = ?' }
  const set: Statement = { name: 'w', text: upsert('txn_registers', 'value') }
  return transactionOf({
    read: async (connection, register) => parseIntegerOrNull((await connection.run(select, [register]))[0]?.[0]),
    write: (connection, register, value) => connection.run(set, [register, value]),
  })
}

export const listsAsText = ({ upsert }: Dialect): SqlDataType<ListAppendCall> => {
  const select: Statement = { name: 'list', text: 'SELECT value FROM lists WHERE id = ?' }
  const append: Statement = {
    name: 'append',
    text: upsert('lists', 'value', (list, element) => `concat(${list}, ',', ${element})`),
  }
  return transactionOf({
    read: async (connection, list) => {
      const [row] = await connection.run(select, [list])
      return row === undefined ? [] : String(row[0]).split(',').map(parseInteger)
    },
    write: (connection, list, element) => connection.run(append, [list, String(element)]),
  })
}

const selectRows: Statement = {
  name: 'list-rows',
  text: 'SELECT element FROM list_rows WHERE list = ? ORDER BY position',
}

/** If two transactions choose the same position, one violates the primary key and fails. */
const appendRow: Statement = {
  name: 'append-row',
  text: `INSERT INTO list_rows (list, position, element)
    SELECT ?, coalesce(max(position), 0) + 1, ? FROM list_rows WHERE list = ?`,
}

export const listsAsRows: SqlDataType<ListAppendCall> = transactionOf({
  read: async (connection, list) =>
    (await connection.run(selectRows, [list])).map(([element]) => parseInteger(element)),
  write: (connection, list, element) => connection.run(appendRow, [list, element, list]),
})
