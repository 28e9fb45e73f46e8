/**
 * Registers and elements of a set as rows. Reads and writes are single statements. A compare-and-set locks the row, so
 * that it is atomic at every isolation level.
 */
import type { RegisterCall, SetCall } from '../../../harness/index.ts'
import { adaptRegisters, adaptSet, parseInteger, parseIntegerOrNull } from '../../shared/clients.ts'
import { runAutocommit, runTransaction, type SqlDataType, type Statement } from '../connection.ts'
import type { Dialect } from '../dialect.ts'

const insert: Statement = { name: 'add', text: 'INSERT INTO elements (value) VALUES (?)' }

const selectAll: Statement = { name: 'read-all', text: 'SELECT value FROM elements' }

export const set: SqlDataType<SetCall> = ({ reads, writes }) =>
  adaptSet({
    read: async () => (await runAutocommit(reads, selectAll)).map(([value]) => parseInteger(value)),
    add: (element) => runAutocommit(writes, insert, [element]),
  })

const select: Statement = { name: 'read', text: 'SELECT value FROM registers WHERE id = ?' }

/** Waits until no other transaction is writing the row, and reads its latest version. */
const lock: Statement = { name: 'lock', text: `${select.text} FOR UPDATE` }

export const register = ({ upsert, update }: Dialect): SqlDataType<RegisterCall> => {
  const set: Statement = { name: 'write', text: upsert('registers', 'value') }
  const change: Statement = { name: 'update', text: update('registers', 'value') }
  return ({ reads, writes }) =>
    adaptRegisters({
      read: async (key) => parseIntegerOrNull((await runAutocommit(reads, select, [key]))[0]?.[0]),
      write: (key, value) => runAutocommit(writes, set, [key, value]),
      compareAndSet: (key, from, to) =>
        runTransaction(writes, async () => {
          const saw = parseIntegerOrNull((await writes.run(lock, [key]))[0]?.[0])
          if (saw === from) await writes.run(change, [to, key])
          return saw
        }),
    })
}
