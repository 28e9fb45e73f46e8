/** The SQL of PostgreSQL. */
import type { Option, OptionValues } from '../../../harness/index.ts'
import type { Dialect } from '../dialect.ts'
import { grammar } from './grammar.ts'

export const dialect: Dialect = {
  grammar,
  upsert: (table, column, change = (_, value) => value) =>
    `INSERT INTO ${table} (id, ${column}) VALUES (?, ?)
    ON CONFLICT (id) DO UPDATE SET ${column} = ${change(`${table}.${column}`, `excluded.${column}`)}`,
  update: (table, column) => `UPDATE ${table} SET ${column} = ? WHERE id = ?`,
  orNothing: 'ON CONFLICT (id) DO NOTHING',
  isWritable: async (connection) => {
    const [row] = await connection.run({ name: 'recovering', text: 'SELECT pg_is_in_recovery()' })
    return row?.[0] === false
  },
  clock: { name: 'clock', text: 'SELECT (extract(epoch FROM clock_timestamp()) * 1000)::float8' },
}

/** Writes with MERGE. The INSERT clause comes first, because PostgreSQL infers the parameter types from it. */
const merging: Dialect = {
  ...dialect,
  upsert: (table, column, change = (_, value) => value) =>
    `MERGE INTO ${table} USING (SELECT 1) AS one ON ${table}.id = $1
    WHEN NOT MATCHED THEN INSERT (id, ${column}) VALUES ($1, $2)
    WHEN MATCHED THEN UPDATE SET ${column} = ${change(`${table}.${column}`, '$2')}`,
  update: (table, column) =>
    `MERGE INTO ${table} USING (SELECT 1) AS one ON ${table}.id = $2
    WHEN MATCHED THEN UPDATE SET ${column} = $1`,
}

export const writesOption = {
  type: 'choice',
  summary: 'statements that change rows: UPDATE and INSERT … ON CONFLICT, or MERGE (PostgreSQL 15)',
  choices: ['update', 'merge'],
  default: 'update',
} as const satisfies Option

export const chooseDialect = (options: OptionValues): Dialect => (options.writes === 'merge' ? merging : dialect)
