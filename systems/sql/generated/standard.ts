/** The parts of generated SQL that PostgreSQL, MariaDB and MySQL have in common. */
import { fieldsOf } from '../../../harness/index.ts'
import type { Change, Lookup, Read, SecondaryKey, Write } from './grammar.ts'

/** A secondary key that repeats the key as an integer. */
export const integerKey = (name: string, index: SecondaryKey['index']): SecondaryKey => ({
  name,
  type: 'bigint',
  value: String,
  matches: (column, key) => `${column} = ${key}`,
  index,
})

/** No cell has a negative key, so conditions can mention one to get another plan. */
export const standardLookups: readonly Lookup[] = [
  { name: 'by-id', where: (row, key) => `${row}.id = ${key}` },
  { name: 'by-range', where: (row, key) => `${row}.id > ${key - 1} AND ${row}.id < ${key + 1}` },
  { name: 'by-list', where: (row, key) => `${row}.id IN (-1, ${key})` },
  { name: 'by-scan', where: (row, key) => `${row}.id + 0 = ${key}` },
  {
    name: 'by-secondary-key',
    where: (row, key, table) => table.secondaryKey.matches(`${row}.sk`, key),
  },
  {
    name: 'by-either-key',
    where: (row, key, table) => `(${row}.id = -1 OR ${table.secondaryKey.matches(`${row}.sk`, key)})`,
  },
]

/**
 * A read that locks its row. Below snapshot isolation, it may return a newer version than the other reads of its
 * transaction.
 */
export const lockingRead = (name: string, clause: string): Read => ({
  name,
  needs: 'snapshot-isolation',
  locks: true,
  run: ({ run, select }) => run(`${select} ${clause}`),
})

export const standardReads: readonly Read[] = [
  { name: 'select', run: ({ run, select }) => run(select) },
  { name: 'backwards', run: ({ run, select }) => run(`${select} ORDER BY id DESC`) },
  { name: 'subquery', run: ({ run, select }) => run(`SELECT (${select})`) },
  {
    name: 'derived-table',
    run: ({ run, select }) => run(`SELECT * FROM (${select} LIMIT 2) AS d`),
  },
  { name: 'with', run: ({ run, select }) => run(`WITH c AS (${select}) SELECT * FROM c`) },
  {
    name: 'aggregate',
    run: ({ run, table, text, where }) => run(`SELECT max(${text()}) FROM ${table} WHERE ${where()}`),
  },
  {
    name: 'self-join',
    run: ({ run, table, text, where }) =>
      run(`SELECT ${text('b')} FROM ${table} a JOIN ${table} b ON a.id = b.id WHERE ${where('a')}`),
  },
  {
    name: 'outer-join',
    run: ({ run, table, text, where }) =>
      run(`SELECT ${text('a')} FROM (SELECT 1 AS one) AS o LEFT JOIN ${table} a ON ${where('a')}`),
  },
  lockingRead('for-update', 'FOR UPDATE'),
]

/** If another transaction inserts the row in between, a unique key or serializability aborts one of the two. */
const updateOrInsert = async ({ update, set, run, insert, value }: Change): Promise<void> => {
  if (!(await update(set()))) await run(insert([value]))
}

/**
 * Follows an INSERT that met a duplicate key. A row that is newer than the snapshot blocks the INSERT, but no UPDATE
 * finds it.
 */
export const updateExisting = async ({ update, set, key }: Change): Promise<void> => {
  if (!(await update(set()))) throw new Error(`key ${key} exists, but not in this snapshot`)
}

/** The drivers report SQLSTATE in different fields, and MySQL uses 23000 for duplicate keys. */
const isDuplicateKey = (error: unknown): boolean => {
  const { code, sqlState } = fieldsOf(error)
  return code === '23505' || sqlState === '23000'
}

export const standardWrites: readonly Write[] = [
  { name: 'update-or-insert', run: updateOrInsert },
  {
    name: 'insert-or-update',
    needsUniqueKey: true,
    run: async (change) => {
      const { run, insert, value } = change
      await run('SAVEPOINT s')
      try {
        await run(insert([value]))
      } catch (error) {
        if (!isDuplicateKey(error)) throw error
        await run('ROLLBACK TO SAVEPOINT s')
        await updateExisting(change)
      }
    },
  },
  {
    name: 'undo-and-repeat',
    run: async (change) => {
      await change.run('SAVEPOINT s')
      await updateOrInsert(change)
      await change.run('ROLLBACK TO SAVEPOINT s')
      await updateOrInsert(change)
    },
  },
  {
    name: 'read-and-write',
    needs: 'snapshot-isolation',
    run: async ({ compute, update, run, insert }) => {
      const { values, assignments } = await compute()
      if (!(await update(assignments))) await run(insert(values))
    },
  },
  {
    name: 'delete-and-insert',
    needs: 'snapshot-isolation',
    run: async ({ compute, run, table, where, insert }) => {
      const { values } = await compute()
      await run(`DELETE FROM ${table} WHERE ${where()}`)
      await run(insert(values))
    },
  },
]
