/**
 * Checks what generated SQL sends to a server that only records statements. `generated.acceptance.test.ts` uses real
 * ones.
 */
import { setMaxListeners } from 'node:events'
import { describe, expect, test } from 'vitest'
import {
  type ClientContext,
  type ConsistencyModel,
  MalformedAnswer,
  type OptionValues,
  UsageError,
} from '../../../harness/index.ts'
import { createSqlClients } from '../clients.ts'
import type { Connection } from '../connection.ts'
import { dialect as mariadb } from '../mariadb/dialect.ts'
import { dialect as postgres } from '../postgres/dialect.ts'
import { createCell, createChange, parseCell, parseSingle } from './cells.ts'
import { createSetUp, restrictGrammar } from './setup.ts'

const { signal } = new AbortController()
// The clients of all seeds listen to it at once.
setMaxListeners(0, signal)
const seeds = Array.from({ length: 30 }, (_, seed) => seed)
const dialect = { ...postgres, isWritable: async () => true }

const record = (log: string[], rejected = /^$/): Connection => ({
  run: async ({ text }) => {
    if (rejected.test(text)) throw new Error('syntax error')
    log.push(text)
    return text.includes('DO NOTHING') ? [[1]] : []
  },
  begin: async () => {},
  commit: async () => {},
  classifyError: (error) => error,
  close: () => {},
})

interface Scenario {
  readonly promise?: ConsistencyModel
  readonly rejected?: RegExp
  readonly options?: OptionValues
}

/** Sets a run up and sends some transactions. Returns what the primary and the replica got after the setup. */
const run = async (seed: number, { promise = 'serializable', rejected, options }: Scenario = {}) => {
  const context = {
    options: { sql: 'generated', 'sql-without': 'none', ...options },
  } as unknown as ClientContext
  const setUp = createSetUp({
    dialect,
    open: async () => record([], rejected),
    promiseOf: () => promise,
  })
  const setup = await setUp({ contexts: [context], dataType: 'list-append', seed }, signal)
  const [primary, replica, reported]: [string[], string[], string[]] = [[], [], []]
  const routes = {
    writes: { node: 'n1', connection: record(primary) },
    reads: { node: 'n2', connection: record(replica) },
  }
  const clients = createSqlClients(
    () => dialect,
    async () => routes,
  )
  const client = await clients['list-append']({ ...context, setup: setup!.state })
  for (let key = 0; key < 12; key++) {
    await client.invoke(
      {
        f: 'txn',
        value: [
          ['r', key, null],
          ['append', key, 1],
        ],
      },
      signal,
    )
    reported.push(...client.sent!())
    await client.invoke({ f: 'txn', value: [['r', key, null]] }, signal)
  }
  return { definitions: setup!.definitions, primary, replica, reported }
}

const sendAll = async (scenario: Scenario = {}) => {
  const runs = await Promise.all(seeds.map((seed) => run(seed, scenario)))
  return {
    primary: runs.flatMap(({ primary }) => primary).join('\n'),
    replica: runs.flatMap(({ replica }) => replica).join('\n'),
    definitions: runs.flatMap(({ definitions }) => Object.values(definitions)).join('\n'),
  }
}

test('the same seed gives the same tables and statements, and another seed gives others', async () => {
  expect(await run(1)).toEqual(await run(1))
  expect((await run(2)).primary).not.toEqual((await run(1)).primary)
})

test('a client reports the statements that it sent', async () => {
  const { primary, reported } = await run(1, {
    options: { 'sql-without': 'vacuum,freeze,vacuum-full,reindex' },
  })
  expect(reported).toEqual(primary)
})

test('a replica gets no statement that locks or writes', async () => {
  const { primary, replica } = await sendAll()
  expect(primary).toMatch(/FOR SHARE/)
  expect(replica).toMatch(/SELECT/)
  expect(replica).not.toMatch(/SHARE|UPDATE|INSERT|VACUUM/)
})

test.each(['read-committed', 'repeatable-read'] as const)(
  'no write that can lose an update is used under %s',
  async (promise) => {
    const unsafe = /DELETE|SET v = '/
    expect((await sendAll({ promise: 'snapshot-isolation' })).primary).toMatch(unsafe)
    expect((await sendAll({ promise })).primary).not.toMatch(unsafe)
  },
)

test('a statement that the server rejects is replaced, and the history says so', async () => {
  expect((await sendAll()).primary).toMatch(/MERGE/)
  const { primary, definitions } = await sendAll({ rejected: /^MERGE|USING gin/ })
  expect(primary).not.toMatch(/MERGE/)
  expect(definitions).not.toMatch(/USING gin/)
  expect(definitions).toMatch(/merge by-.*: syntax error/)
})

test('a broken connection fails the setup, and does not count as a rejection', async () => {
  await expect(run(1, { rejected: /^(CREATE|ROLLBACK)/ })).rejects.toThrow(/^syntax error$/)
})

test.each(['insert-or-update', 'insert-or-nothing'])(
  '%s fails if a row that its snapshot lacks blocks the INSERT',
  async (name) => {
    const { grammar } = postgres
    const [encoding, secondaryKey] = [grammar.encodings[0]!, grammar.secondaryKeys[0]!]
    const table = { name: 't', encoding, secondaryKey, padding: 0 }
    const cell = createCell(table, grammar.lookups[0]!, 1, async (text) => {
      if (/^INSERT.*\)$/.test(text)) throw Object.assign(new Error('duplicate'), { code: '23505' })
      return []
    })
    const change = createChange(grammar, table, cell, { value: 1, isAppend: true })
    const write = grammar.writes.find((one) => one.name === name)!
    await expect(write.run(change)).rejects.toThrow('not in this snapshot')
  },
)

describe('sql-without', () => {
  const restrict = (...without: readonly string[]) =>
    restrictGrammar(mariadb.grammar, { promise: 'serializable', isAppend: true, without })

  test('removes the parts that it names', async () => {
    expect((await sendAll({ options: { 'sql-without': 'merge,merge-with-conditions' } })).primary).not.toMatch(/MERGE/)
  })

  test('rejects an unknown name, and names that leave no choice', () => {
    expect(() => restrict('mrege')).toThrow(UsageError)
    expect(() => restrict('text', 'bytes', 'json')).toThrow('no encoding is left')
  })
})

describe('the content of a cell', () => {
  test.each(['3,14', '{3,14}', '[3, 14]'])('is read from %s', (text) => {
    expect(parseCell([[text]])).toEqual([3, 14])
  })

  test('is malformed if it is empty, has no integers, or comes in two rows', () => {
    for (const rows of [[['']], [['3,x']], [['3'], ['3']]]) expect(() => parseCell(rows)).toThrow(MalformedAnswer)
    expect(() => parseSingle([['3,14']])).toThrow(MalformedAnswer)
  })
})
