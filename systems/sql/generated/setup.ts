/**
 * Draws and creates the tables of a run with `sql=generated`, and chooses a few statements for each. A run uses only
 * some of the parts, because a bug often needs the same two statements to meet many times (Groce et al., "Swarm
 * Testing", 2012).
 *
 * The server decides what it supports: every table and statement is tried once, and replaced if the server rejects it.
 * Only errors count here. A statement that returns a wrong answer stays in, so that the checkers see it.
 */
import { setTimeout } from 'node:timers/promises'
import {
  type ClientContext,
  type ConsistencyModel,
  type DataType,
  fullMessageOf,
  type Options,
  type OptionValues,
  type Random,
  random,
  type Setup,
  type SetupRequest,
  UsageError,
} from '../../../harness/index.ts'
import { withConnection } from '../../shared/health.ts'
import type { Connection } from '../connection.ts'
import type { Dialect } from '../dialect.ts'
import { createCell, createChange, type DrawnTable } from './cells.ts'
import type { Cell, Extra, Grammar, Lookup, Part, Read, Write } from './grammar.ts'

export const generatedSqlOptions = {
  sql: {
    type: 'choice',
    summary: 'tables and statements of transactions: always the same, or drawn from the seed',
    choices: ['fixed', 'generated'],
    default: 'fixed',
    drawn: ['fixed', 'generated'],
  },
  'sql-without': {
    type: 'text',
    summary: 'parts that sql=generated must not use, such as merge,gin',
    default: 'none',
  },
} as const satisfies Options

/** A statement and its lookup, by their names. */
type Pair = readonly [statement: string, lookup: string]

/** What the clients need to know about a table. Parts are given by their names. */
export type TableState = {
  readonly name: string
  readonly encoding: string
  readonly secondaryKey: string
  readonly padding: number
  readonly reads: readonly Pair[]
  readonly writes: readonly Pair[]
  readonly chores: readonly string[]
}

export type SetupState = {
  readonly seed: number
  readonly tables: readonly TableState[]
  readonly settings: readonly string[]
}

interface Database {
  readonly dialect: Dialect
  /** Connects to the context's own node. */
  open(context: ClientContext): Promise<Connection>
  /** The isolation that these options promise. It decides which statements are equivalent. */
  promiseOf(options: OptionValues): ConsistencyModel
}

/** For each data type with generated SQL: whether its cells are lists. */
const holdsLists: { readonly [T in DataType]?: boolean } = {
  'list-append': true,
  predicate: true,
  'rw-register': false,
  bank: false,
}

const TABLES = 3
const STATEMENTS_PER_KIND = 3
const TABLE_ATTEMPTS = 20
/** The timeout for one node. It is long because distributed databases take seconds to create a table. */
const LIMIT_MS = 120_000
const POLL_MS = 100
/** The setup tries statements on this key, which no lookup mentions. */
const PROBE_KEY = -7

/** Returns the `setUp` of an SQL database. */
export const createSetUp =
  ({ dialect, open, promiseOf }: Database) =>
  async ({ contexts, dataType, seed }: SetupRequest, signal: AbortSignal): Promise<Setup | undefined> => {
    const { options } = contexts[0]!
    const isAppend = holdsLists[dataType]
    if (options.sql !== 'generated' || isAppend === undefined) return undefined
    const without = options['sql-without'] === 'none' ? [] : String(options['sql-without']).split(',')
    const grammar = restrictGrammar(dialect.grammar, {
      promise: promiseOf(options),
      isAppend,
      without,
    })
    const onNode = <T>(context: ClientContext, work: (connection: Connection, signal: AbortSignal) => Promise<T>) =>
      withConnection(() => open(context), { limitMs: LIMIT_MS, signal }, work)
    for (const context of contexts) {
      if (!(await onNode(context, dialect.isWritable))) continue
      const setup = await onNode(context, (connection) => new Builder(grammar, connection, isAppend).build(seed))
      for (const other of contexts) await onNode(other, awaitTables)
      return setup
    }
    throw new Error('no server accepts writes')
  }

/** This table is created last, so a replica that has it has the others too. */
const MARKER = 'gen_done'

const awaitTables = async (connection: Connection, signal: AbortSignal): Promise<void> => {
  const hasMarker = () => connection.run({ name: '', text: `SELECT id FROM ${MARKER}` }).catch(() => undefined)
  while ((await hasMarker()) === undefined) await setTimeout(POLL_MS, undefined, { signal })
}

interface Restrictions {
  readonly promise: ConsistencyModel
  readonly isAppend: boolean
  readonly without: readonly string[]
}

/** Keeps the parts that are equivalent under the promise. @throws UsageError */
export const restrictGrammar = (grammar: Grammar, { promise, isAppend, without }: Restrictions): Grammar => {
  const names = Object.values(grammar).flatMap((parts) => (Array.isArray(parts) ? parts.map(({ name }) => name) : []))
  const unknown = without.find((name) => !names.includes(name))
  if (unknown !== undefined)
    throw new UsageError(`sql-without: found '${unknown}', expected some of ${names.join(', ')}`)
  // Compare names, not strengths: what InnoDB calls repeatable read loses updates.
  const isAllowed = ({ name, needs }: Part): boolean =>
    !without.includes(name) && (needs === undefined || needs === promise || promise === 'serializable')
  const keep = <P extends Part>(kind: string, parts: readonly P[]): readonly P[] => {
    if (!parts.some(isAllowed)) throw new UsageError(`sql-without: no ${kind} is left`)
    return parts.filter(isAllowed)
  }
  return {
    ...grammar,
    layouts: keep('layout', grammar.layouts),
    encodings: keep(
      'encoding',
      grammar.encodings.filter(({ concat }) => concat !== undefined || !isAppend),
    ),
    secondaryKeys: keep(
      'secondary key',
      grammar.secondaryKeys.filter(({ needsNumber }) => !needsNumber || !isAppend),
    ),
    lookups: keep('lookup', grammar.lookups),
    reads: keep('read', grammar.reads),
    writes: keep('write', grammar.writes),
    settings: grammar.settings.filter(isAllowed),
    chores: grammar.chores.filter(isAllowed),
  }
}

/** Creates the tables on one connection, and tries their statements. */
class Builder {
  private readonly definitions: Record<string, string> = {}
  /** What the server has rejected, each with its error. */
  private readonly rejected: string[] = []

  constructor(
    private readonly grammar: Grammar,
    private readonly connection: Connection,
    private readonly isAppend: boolean,
  ) {}

  async build(seed: number): Promise<Setup> {
    const chance = random(seed)
    const tables: TableState[] = []
    await this.run(`DROP TABLE IF EXISTS ${MARKER}`)
    for (let n = 0; n < TABLES; n++) tables.push(await this.buildTable(`gen${n}`, chance.fork(`table ${n}`)))
    const settings = await this.chooseExtras(this.grammar.settings, chance.fork('settings'), 'gen0')
    await this.run(`CREATE TABLE ${MARKER} (id int PRIMARY KEY)`)
    const rejected = this.rejected.length === 0 ? {} : { 'rejected by the server': this.rejected.join('\n') }
    return {
      definitions: { ...this.definitions, ...rejected },
      state: { seed, tables, settings } satisfies SetupState,
    }
  }

  private readonly run: Cell['run'] = (text) => this.connection.run({ name: '', text })

  /**
   * Whether the server accepts what `work` sends.
   * @throws if the connection is broken, which says nothing about support
   */
  private async accepts(name: string, work: () => Promise<unknown>): Promise<boolean> {
    try {
      await work()
      return true
    } catch (error) {
      this.rejected.push(`${name}: ${fullMessageOf(error)}`)
      await this.run('ROLLBACK').catch(() => Promise.reject(error))
      return false
    }
  }

  private async buildTable(name: string, chances: Random): Promise<TableState> {
    for (let attempt = 0; attempt < TABLE_ATTEMPTS; attempt++) {
      const chance = chances.fork(String(attempt))
      const layout = chance.fork('layout').pick(this.grammar.layouts)
      const encoding = chance.fork('encoding').pick(this.grammar.encodings)
      const secondaryKey = chance.fork('secondary key').pick(this.grammar.secondaryKeys)
      if (secondaryKey.needsNumber && encoding.concat !== undefined) continue
      const padding = chance.pick([0, 0, 1500, 9000])
      const columns = `id bigint NOT NULL, sk ${secondaryKey.type}, rev bigint NOT NULL, v ${encoding.type}, pad text`
      const statements = [...layout.create(name, columns, chance), secondaryKey.index(name)]
      await this.run(`DROP TABLE IF EXISTS ${name}`)
      const isCreated = await this.accepts(
        `${layout.name} with ${encoding.name} and ${secondaryKey.name}`,
        async () => {
          for (const statement of statements) await this.run(statement)
        },
      )
      if (!isCreated) continue
      const chosen = await this.chooseStatements({ name, encoding, secondaryKey, padding }, layout.isUnique, chance)
      if (chosen === undefined) continue
      this.definitions[name] = statements.join('; ')
      return { name, encoding: encoding.name, secondaryKey: secondaryKey.name, padding, ...chosen }
    }
    throw new Error(
      `none of ${TABLE_ATTEMPTS} generated tables works: ${this.rejected.at(-1) ?? 'their parts do not fit together'}`,
    )
  }

  /** Returns undefined if the server accepts no read or no write of this table. */
  private async chooseStatements(table: DrawnTable, isUnique: boolean, chance: Random) {
    const { grammar, isAppend } = this
    const fits = ({ needsUniqueKey }: Write): boolean => isUnique || needsUniqueKey === undefined
    const tryRead = (read: Read, cell: Cell) => read.run(cell)
    const tryWrite = async (write: Write, cell: Cell) => {
      // The first write inserts the row, and the second one changes it.
      for (const value of [1, 2]) await write.run(createChange(grammar, table, cell, { value, isAppend }))
    }
    // The first read takes no locks, so that transactions on replicas have one.
    const plainReads = grammar.reads.filter(({ locks }) => locks === undefined)
    const plain = await this.choosePairs(table, plainReads, 1, chance.fork('plain'), tryRead)
    const others = await this.choosePairs(table, grammar.reads, STATEMENTS_PER_KIND - 1, chance.fork('reads'), tryRead)
    const writes = await this.choosePairs(
      table,
      grammar.writes.filter(fits),
      STATEMENTS_PER_KIND,
      chance.fork('writes'),
      tryWrite,
    )
    if (plain.length === 0 || writes.length === 0) return undefined
    const chores = await this.chooseExtras(grammar.chores, chance.fork('chores'), table.name)
    return { reads: [...plain, ...others], writes, chores }
  }

  private async choosePairs<P extends Part>(
    table: DrawnTable,
    parts: readonly P[],
    count: number,
    chance: Random,
    send: (part: P, cell: Cell) => Promise<unknown>,
  ): Promise<readonly Pair[]> {
    const pairs: Pair[] = []
    for (const part of chance.shuffle(parts)) {
      if (pairs.length === count) break
      const lookup = this.drawLookup(chance.fork(part.name))
      const isAccepted = await this.accepts(`${part.name} ${lookup.name} on ${table.name}`, async () => {
        await this.connection.begin()
        await send(part, createCell(table, lookup, PROBE_KEY, this.run))
        await this.run('ROLLBACK')
      })
      if (isAccepted) pairs.push([part.name, lookup.name])
    }
    return pairs
  }

  /** Prefers the secondary key, because that one lookup stands for all kinds of indexes. */
  private drawLookup(chance: Random): Lookup {
    const { lookups } = this.grammar
    const secondary = lookups.filter(({ name }) => name === 'by-secondary-key')
    return chance.pick([...lookups, ...secondary, ...secondary])
  }

  private async chooseExtras(extras: readonly Extra[], chance: Random, table: string): Promise<readonly string[]> {
    const chosen: string[] = []
    for (const { name, text } of chance.shuffle(extras).slice(0, chance.int(0, 2)))
      if (await this.accepts(name, () => this.run(text(table)))) chosen.push(name)
    return chosen
  }
}
