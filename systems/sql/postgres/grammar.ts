/** The tables and statements of `sql=generated` for PostgreSQL. None needs an extension. */
import type { Random } from '../../../harness/index.ts'
import type {
  Change,
  Encoding,
  Extra,
  Grammar,
  Layout,
  Lookup,
  Read,
  SecondaryKey,
  Write,
} from '../generated/grammar.ts'
import {
  integerKey,
  lockingRead,
  standardLookups,
  standardReads,
  standardWrites,
  updateExisting,
} from '../generated/standard.ts'

/** A low fill factor spreads the rows over many pages, and leaves room for updates within a page. */
const createPlain = (table: string, columns: string, random: Random): string =>
  `CREATE TABLE ${table} (${columns}) WITH (fillfactor = ${random.pick([10, 100])})`

const createPartitioned = (table: string, columns: string, column: string): readonly string[] => [
  `CREATE TABLE ${table} (${columns}) PARTITION BY HASH (${column})`,
  ...[0, 1].map((n) => `CREATE TABLE ${table}_p${n} PARTITION OF ${table} FOR VALUES WITH (MODULUS 2, REMAINDER ${n})`),
]

/** A layout with a primary key, and further statements. */
const keyed = (name: string, more: (table: string) => readonly string[]): Layout => ({
  name,
  isUnique: true,
  create: (table, columns, random) => [createPlain(table, `${columns}, PRIMARY KEY (id)`, random), ...more(table)],
})

const layouts: readonly Layout[] = [
  keyed('primary-key', () => []),
  // Every write changes `rev`, so no update is heap-only.
  keyed('indexed-revision', (table) => [`CREATE INDEX ON ${table} (rev)`]),
  // A row trigger makes the executor lock the row before it updates it.
  keyed('trigger', (table) => [
    `CREATE OR REPLACE FUNCTION ${table}_keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'`,
    `CREATE TRIGGER keep BEFORE INSERT OR UPDATE ON ${table} FOR EACH ROW EXECUTE PROCEDURE ${table}_keep()`,
  ]),
  {
    name: 'partitions',
    isUnique: true,
    create: (table, columns) => createPartitioned(table, `${columns}, PRIMARY KEY (id)`, 'id'),
  },
  {
    name: 'exclusion-constraint',
    isUnique: false,
    create: (table, columns, random) => [
      createPlain(table, `${columns}, EXCLUDE USING ${random.pick(['btree', 'hash'])} (id WITH =)`, random),
    ],
  },
  {
    name: 'deferred-key',
    isUnique: false,
    // Until it commits, a transaction at a weaker level may see its own row next to that of another.
    needs: 'snapshot-isolation',
    create: (table, columns, random) => [
      createPlain(table, `${columns}, PRIMARY KEY (id) DEFERRABLE INITIALLY DEFERRED`, random),
    ],
  },
  {
    name: 'no-unique-key',
    isUnique: false,
    needs: 'serializable',
    create: (table, columns, random) => [createPlain(table, columns, random), `CREATE INDEX ON ${table} (id)`],
  },
  {
    name: 'moving-rows',
    isUnique: false,
    needs: 'serializable',
    create: (table, columns) => createPartitioned(table, columns, 'rev'),
  },
]

const cast = (column: string): string => `${column}::text`
const concat = (list: string, tail: string): string => `${list} || ${tail}`

const encodings: readonly Encoding[] = [
  {
    name: 'text',
    type: 'text',
    literal: (values) => `'${values}'`,
    concat: (list, tail) => `${list} || ',' || ${tail}`,
    toText: cast,
  },
  {
    name: 'array',
    type: 'bigint[]',
    literal: (values) => `'{${values}}'::bigint[]`,
    concat,
    toText: cast,
  },
  {
    name: 'json',
    type: 'jsonb',
    literal: (values) => `'[${values}]'::jsonb`,
    concat,
    toText: cast,
  },
  {
    name: 'bytes',
    type: 'bytea',
    literal: (values) => `'${values}'::bytea`,
    concat: (list, tail) => `${list} || ','::bytea || ${tail}`,
    toText: (column) => `encode(${column}, 'escape')`,
  },
  { name: 'integer', type: 'bigint', literal: String, toText: cast },
  { name: 'decimal', type: 'numeric(30, 2)', literal: String, toText: cast },
]

const on = (definition: string) => (table: string) => `CREATE INDEX ON ${table} ${definition}`

const rangeKey = (method: string): SecondaryKey => ({
  name: method,
  type: 'int8range',
  value: (key) => `int8range(${key}, ${key + 1})`,
  matches: (column, key) => `${column} @> ${key}::bigint`,
  index: on(`USING ${method} (sk)`),
})

const arrayKey = (name: string, fastUpdate: string): SecondaryKey => ({
  name,
  type: 'bigint[]',
  value: (key) => `'{${key}}'::bigint[]`,
  matches: (column, key) => `${column} @> '{${key}}'`,
  index: on(`USING gin (sk) WITH (fastupdate = ${fastUpdate})`),
})

const secondaryKeys: readonly SecondaryKey[] = [
  integerKey('btree', on('(sk DESC)')),
  integerKey('covering-index', on('(sk) INCLUDE (id, v)')),
  integerKey('second-column', on('(rev, sk)')),
  integerKey('partial-index', on('(sk) WHERE sk >= 0')),
  integerKey('hash', on('USING hash (sk)')),
  integerKey('brin', on('USING brin (sk, rev) WITH (pages_per_range = 1)')),
  {
    ...integerKey('expression-index', on('((-sk))')),
    matches: (column, key) => `-${column} = ${-key}`,
  },
  rangeKey('gist'),
  rangeKey('spgist'),
  arrayKey('gin', 'off'),
  arrayKey('gin-pending-list', 'on'),
]

const lookups: readonly Lookup[] = [
  ...standardLookups,
  {
    name: 'by-subquery',
    where: (row, key, { name, secondaryKey }) =>
      `${row}.id IN (SELECT s.id FROM ${name} s WHERE ${secondaryKey.matches('s.sk', key)})`,
  },
  {
    name: 'by-tid',
    // At READ COMMITTED, an update would skip a row that another transaction has moved.
    needs: 'snapshot-isolation',
    where: (row, key, { name }) =>
      `${row}.ctid = (SELECT s.ctid FROM ${name} s WHERE s.id = ${key}) AND ${row}.id + 0 = ${key}`,
  },
  {
    name: 'by-tid-range',
    where: (row, key) => `${row}.ctid >= '(0,0)' AND ${row}.ctid < '(1000000,0)' AND ${row}.id + 0 = ${key}`,
  },
]

const reads: readonly Read[] = [
  ...standardReads,
  lockingRead('for-share', 'FOR SHARE'),
  lockingRead('for-key-share', 'FOR KEY SHARE'),
  {
    name: 'sample',
    run: ({ run, table, text, where }) =>
      run(`SELECT ${text()} FROM ${table} TABLESAMPLE SYSTEM (100) WHERE ${where()}`),
  },
  {
    name: 'cursor',
    run: async ({ run, select }) => {
      await run(`DECLARE c SCROLL CURSOR FOR ${select}`)
      await run('MOVE FORWARD ALL FROM c')
      const rows = await run('FETCH BACKWARD ALL FROM c')
      await run('CLOSE c')
      return rows
    },
  },
  {
    name: 'update-returning',
    needs: 'snapshot-isolation',
    locks: true,
    run: ({ run, table, text, where }) => run(`UPDATE ${table} SET v = v WHERE ${where()} RETURNING ${text()}`),
  },
]

const merge = ({ table, where, row, value }: Change, whenMatched: string): string => {
  const { columns, values } = row([value])
  return (
    `MERGE INTO ${table} USING (SELECT 1) AS one ON ${where()} ${whenMatched} ` +
    `WHEN NOT MATCHED THEN INSERT (${columns}) VALUES (${values})`
  )
}

const writes: readonly Write[] = [
  ...standardWrites,
  {
    name: 'upsert',
    needsUniqueKey: true,
    run: ({ run, insert, value, set }) => run(`${insert([value])} ON CONFLICT (id) DO UPDATE SET ${set()}`),
  },
  {
    name: 'insert-or-nothing',
    needsUniqueKey: true,
    run: async (change) => {
      const { run, insert, value } = change
      const inserted = await run(`${insert([value])} ON CONFLICT DO NOTHING RETURNING 1`)
      if (inserted.length === 0) await updateExisting(change)
    },
  },
  {
    name: 'merge',
    run: (change) => change.run(merge(change, `WHEN MATCHED THEN UPDATE SET ${change.set()}`)),
  },
  {
    name: 'merge-with-conditions',
    // A concurrent update may change which of the two equal actions applies.
    run: (change) => {
      const action = `THEN UPDATE SET ${change.set()}`
      return change.run(merge(change, `WHEN MATCHED AND ${change.table}.rev % 2 = 0 ${action} WHEN MATCHED ${action}`))
    },
  },
  {
    name: 'with-update',
    run: ({ run, table, set, where, row, value }) => {
      const { columns, values } = row([value])
      return run(
        `WITH u AS (UPDATE ${table} SET ${set()} WHERE ${where()} RETURNING 1) ` +
          `INSERT INTO ${table} (${columns}) SELECT ${values} WHERE NOT EXISTS (SELECT FROM u)`,
      )
    },
  },
  {
    name: 'update-from',
    needs: 'snapshot-isolation',
    run: async ({ run, table, set, where, insert, value }) => {
      const found = await run(
        `UPDATE ${table} SET ${set('o')} FROM ${table} o WHERE ${where('o')} AND ${table}.id = o.id RETURNING 1`,
      )
      if (found.length === 0) await run(insert([value]))
    },
  },
  {
    name: 'current-of',
    // The cursor must scan every partition, or the server rejects the UPDATE. So it ignores the lookup.
    run: async ({ run, table, key, set, insert, value }) => {
      await run(`DECLARE c CURSOR FOR SELECT rev FROM ${table} WHERE id + 0 = ${key} FOR UPDATE`)
      const found = await run('FETCH c')
      await run(found.length === 0 ? insert([value]) : `UPDATE ${table} SET ${set()} WHERE CURRENT OF c`)
      await run('CLOSE c')
    },
  },
]

/** Disabled plans get a cost that would start the JIT compiler for each statement. */
const disable = (name: string, ...plans: readonly string[]): Extra => ({
  name,
  text: () =>
    `SELECT ${['jit', ...plans.map((plan) => `enable_${plan}`)].map((one) => `set_config('${one}', 'off', true)`).join(', ')}`,
})

export const grammar: Grammar = {
  layouts,
  encodings,
  secondaryKeys,
  lookups,
  reads,
  writes,
  settings: [
    disable('index-scans', 'seqscan', 'bitmapscan'),
    disable('bitmap-scans', 'seqscan', 'indexscan'),
    disable('merge-joins', 'nestloop', 'hashjoin'),
    disable('hash-joins', 'nestloop', 'mergejoin'),
  ],
  chores: [
    { name: 'vacuum', text: (table) => `VACUUM ${table}` },
    { name: 'freeze', text: (table) => `VACUUM (FREEZE, ANALYZE) ${table}` },
    { name: 'vacuum-full', text: (table) => `VACUUM FULL ${table}` },
    { name: 'reindex', text: (table) => `REINDEX TABLE CONCURRENTLY ${table}` },
  ],
  update: async (run, text) => (await run(`${text} RETURNING 1`)).length > 0,
}
