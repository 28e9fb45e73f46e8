/**
 * The tables and statements of `sql=generated` for MariaDB and MySQL. Every table has a primary key, which Galera and
 * Group Replication require. There are no chores, because Group Replication does not support DDL next to writes on
 * other nodes.
 */
import type { Encoding, Grammar, Layout, Read, SecondaryKey, Write } from '../generated/grammar.ts'
import {
  integerKey,
  lockingRead,
  standardLookups,
  standardReads,
  standardWrites,
  updateExisting,
} from '../generated/standard.ts'

const createLayout = (name: string, keys: string, partitions = ''): Layout => ({
  name,
  isUnique: true,
  create: (table, columns, random) => [
    `CREATE TABLE ${table} (${columns}, ${keys}) ROW_FORMAT = ${random.pick(['DYNAMIC', 'COMPACT', 'REDUNDANT'])}${partitions}`,
  ],
})

const SURROGATE = 'n bigint AUTO_INCREMENT PRIMARY KEY'

const layouts: readonly Layout[] = [
  createLayout('primary-key', 'PRIMARY KEY (id)'),
  createLayout('partitions', 'PRIMARY KEY (id)', ' PARTITION BY HASH (id) PARTITIONS 3'),
  createLayout('surrogate-key', `${SURROGATE}, UNIQUE (id)`),
  // Every write changes the primary key. At weaker levels, a transaction then sees the old row next to its own new one.
  {
    ...createLayout('moving-rows', 'PRIMARY KEY (rev, id), UNIQUE (id)'),
    needs: 'snapshot-isolation',
  },
  {
    ...createLayout('no-unique-key', `${SURROGATE}, KEY (id)`),
    isUnique: false,
    needs: 'serializable',
  },
]

const toText = (column: string): string => `CAST(${column} AS char)`

const joined = (name: string, type: string): Encoding => ({
  name,
  type,
  literal: (values) => `'${values}'`,
  concat: (list, tail) => `concat(${list}, ',', ${tail})`,
  toText,
})

const encodings: readonly Encoding[] = [
  joined('text', 'longtext'),
  joined('bytes', 'longblob'),
  {
    name: 'json',
    type: 'json',
    literal: (values) => `'[${values}]'`,
    concat: (list, tail) => `json_merge_preserve(${list}, ${tail})`,
    toText,
  },
  { name: 'integer', type: 'bigint', literal: String, toText },
  { name: 'decimal', type: 'decimal(30, 2)', literal: String, toText },
]

const on = (columns: string) => (table: string) => `CREATE INDEX by_sk ON ${table} (${columns})`

const secondaryKeys: readonly SecondaryKey[] = [
  integerKey('btree', on('sk DESC')),
  integerKey('unique-index', (table) => `CREATE UNIQUE INDEX by_sk ON ${table} (sk, id)`),
  // Every write moves the entries of these two indexes, so a statement that reads the newest versions may pass the row.
  { ...integerKey('covering-index', on('sk, v')), needs: 'snapshot-isolation', needsNumber: true },
  { ...integerKey('indexed-revision', on('sk, rev')), needs: 'snapshot-isolation' },
  {
    name: 'prefix-index',
    type: 'varchar(30)',
    value: (key) => `'${key}'`,
    matches: (column, key) => `${column} = '${key}'`,
    index: on('sk(2)'),
  },
  {
    name: 'virtual-column',
    type: 'bigint AS (id + 1) VIRTUAL',
    matches: (column, key) => `${column} = ${key + 1}`,
    index: on('sk'),
  },
]

const reads: readonly Read[] = [
  ...standardReads,
  lockingRead('for-share', 'LOCK IN SHARE MODE'),
  {
    name: 'variable',
    // InnoDB locks the rows of a subquery in SET.
    needs: 'snapshot-isolation',
    locks: true,
    run: async ({ run, select }) => {
      await run(`SET @v = (${select})`)
      return run('SELECT CAST(@v AS char)')
    },
  },
]

/** The driver asks the server to count the rows that match, not those that change. */
const update: Grammar['update'] = async (run, text) => {
  await run(text)
  return Number((await run('SELECT row_count()'))[0]?.[0]) > 0
}

const writes: readonly Write[] = [
  ...standardWrites,
  {
    name: 'upsert',
    needsUniqueKey: true,
    run: ({ run, insert, value, set }) => run(`${insert([value])} ON DUPLICATE KEY UPDATE ${set()}`),
  },
  {
    name: 'insert-or-nothing',
    needsUniqueKey: true,
    run: async (change) => {
      const isInserted = await update(change.run, change.insert([change.value]).replace('INSERT', 'INSERT IGNORE'))
      if (!isInserted) await updateExisting(change)
    },
  },
  {
    name: 'replace',
    needs: 'snapshot-isolation',
    needsUniqueKey: true,
    run: async ({ run, insert, compute }) => run(insert((await compute()).values).replace('INSERT', 'REPLACE')),
  },
  {
    name: 'update-join',
    run: async ({ run, table, where, set, insert, value }) => {
      const text = `UPDATE ${table} JOIN (SELECT 1 AS one) AS o SET ${set()} WHERE ${where()}`
      if (!(await update(run, text))) await run(insert([value]))
    },
  },
]

export const grammar: Grammar = {
  layouts,
  encodings,
  secondaryKeys,
  lookups: standardLookups,
  reads,
  writes,
  settings: [],
  chores: [],
  update,
}
