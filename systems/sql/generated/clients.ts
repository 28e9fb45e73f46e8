/**
 * The transactional data types on generated tables. The seed and the call decide which statements a transaction uses,
 * so a replayed or minimized run sends the same ones.
 */
import {
  type BankCall,
  type Call,
  DefiniteError,
  fullMessageOf,
  type ListAppendCall,
  MalformedAnswer,
  type PredicateCall,
  type Random,
  type RwRegisterCall,
  random,
} from '../../../harness/index.ts'
import { parseInteger } from '../../shared/clients.ts'
import type { Connection, Row, SqlDataType } from '../connection.ts'
import { type Accounts, bankInSql } from '../types/bank.ts'
import { predicateInSql } from '../types/predicate.ts'
import { transactionOf } from '../types/transactions.ts'
import { createCell, createChange, type DrawnTable, parseCell, parseSingle } from './cells.ts'
import type { Cell, Grammar, Part } from './grammar.ts'
import type { SetupState, TableState } from './setup.ts'

/** The share of calls that a chore precedes. */
const CHORE_SHARE = 0.01
/** Account names such as `a12` become keys as numbers in this base. */
const NAME_BASE = 36

const find = <P extends Part>(parts: readonly P[], name: string): P => parts.find((part) => part.name === name)!

/** The statements of one client. */
class Store {
  /** What was sent for the latest call. */
  sent: string[] = []
  private chance: Random
  /** The setting that is still to be sent in this transaction. */
  private setting: string | undefined
  /** The connection on which reads may lock. */
  private primary: Connection | undefined

  constructor(
    private readonly grammar: Grammar,
    private readonly state: SetupState,
  ) {
    this.chance = random(state.seed)
  }

  /** Makes each call of a data type draw its statements, and perhaps run a chore first. */
  wrap<C extends Call>(dataType: SqlDataType<C>): SqlDataType<C> {
    return (session) => {
      const perform = dataType(session)
      this.primary = session.writes
      return async (call, signal) => {
        this.sent = []
        const { grammar, state } = this
        // All reads of a bank are the same call, so each continues the draws of the previous call.
        if (call.f !== 'read') this.chance = random(state.seed).fork(JSON.stringify([call.f, call.key, call.value]))
        const setting = this.chance.pick([undefined, ...state.settings])
        const { name, chores } = this.chance.pick(state.tables)
        this.setting = undefined
        if (this.chance.float() < CHORE_SHARE && chores.length > 0)
          await this.send(session.writes, find(grammar.chores, this.chance.pick(chores)).text(name)).catch((error) => {
            throw new DefiniteError(fullMessageOf(error), { cause: error })
          })
        this.setting = setting && find(grammar.settings, setting).text(name)
        return perform(call, signal)
      }
    }
  }

  read(connection: Connection, key: number): Promise<readonly Row[]> {
    const table = this.tableOf(key)
    const { reads } = this.grammar
    const possible = table.reads.filter(([name]) => connection === this.primary || !find(reads, name).locks)
    const [read, lookup] = this.chance.pick(possible)
    return find(reads, read).run(this.cellOf(connection, key, lookup))
  }

  write(connection: Connection, key: number, value: number, isAppend: boolean): Promise<unknown> {
    const table = this.tableOf(key)
    const [write, lookup] = this.chance.pick(table.writes)
    const cell = this.cellOf(connection, key, lookup)
    return find(this.grammar.writes, write).run(
      createChange(this.grammar, this.resolve(table), cell, { value, isAppend }),
    )
  }

  /** Inserts a cell. The transaction fails if the cell exists. */
  insert(connection: Connection, key: number, value: number): Promise<unknown> {
    const { run, insert } = this.cellOf(connection, key, 'by-id')
    return run(insert([value]))
  }

  /** Returns the key and the content of all cells. It is one statement, so that it has one snapshot at every level. */
  readAll(connection: Connection): Promise<readonly Row[]> {
    const selects = this.state.tables.map(
      (table) =>
        `SELECT id, ${this.resolve(table).encoding.toText('v')} FROM ${table.name}${this.chance.pick(['', ' WHERE id >= 0'])}`,
    )
    return this.send(connection, this.chance.shuffle(selects).join(' UNION ALL '))
  }

  private async send(connection: Connection, text: string): Promise<readonly Row[]> {
    const { setting } = this
    this.setting = undefined
    if (setting !== undefined) await this.send(connection, setting)
    this.sent.push(text)
    return connection.run({ name: '', text })
  }

  private tableOf(key: number): TableState {
    const { tables } = this.state
    if (!Number.isSafeInteger(key) || key < 0)
      throw new DefiniteError(`key ${key}: generated SQL needs an integer of at least 0`)
    return tables[key % tables.length]!
  }

  private resolve({ name, encoding, secondaryKey, padding }: TableState): DrawnTable {
    const { encodings, secondaryKeys } = this.grammar
    return {
      name,
      padding,
      encoding: find(encodings, encoding),
      secondaryKey: find(secondaryKeys, secondaryKey),
    }
  }

  private cellOf(connection: Connection, key: number, lookup: string): Cell {
    const table = this.resolve(this.tableOf(key))
    return createCell(table, find(this.grammar.lookups, lookup), key, (text) => this.send(connection, text))
  }
}

const createAccounts = (store: Store): Accounts => {
  const keyOf = (account: string): number => Number.parseInt(account, NAME_BASE)
  const read: Accounts['read'] = async (connection, account) =>
    parseSingle(await store.read(connection, keyOf(account)))
  return {
    read,
    // A plain INSERT, because an `open` that timed out may still run, and must not overwrite a transfer.
    open: async (connection, account, amount) =>
      (await read(connection, account)) ?? store.insert(connection, keyOf(account), amount),
    write: (connection, account, amount) => store.write(connection, keyOf(account), amount, false),
    readAll: async (connection) => {
      const rows = await store.readAll(connection)
      const balances = Object.fromEntries(
        rows.map(([key, text]) => [parseInteger(key).toString(NAME_BASE), parseSingle([[text]])!]),
      )
      if (Object.keys(balances).length < rows.length) throw new MalformedAnswer(rows, 'one row for each account')
      return balances
    },
  }
}

export type GeneratedTypes = ReturnType<typeof createGeneratedTypes>

/** Returns the data types for one client, and its `sent`. */
export const createGeneratedTypes = (grammar: Grammar, state: SetupState) => {
  const store = new Store(grammar, state)
  const readList = async (connection: Connection, key: number) => parseCell(await store.read(connection, key))
  const append = (connection: Connection, key: number, value: number) => store.write(connection, key, value, true)
  // The rows that an owner has in one table of the predicate workload are one list.
  const listOf = (table: string, owner: number): number => 2 * owner + (table === 'a' ? 0 : 1)
  return {
    sent: (): readonly string[] => store.sent,
    lists: store.wrap(transactionOf<ListAppendCall>({ read: readList, write: append })),
    registers: store.wrap(
      transactionOf<RwRegisterCall>({
        read: async (connection, key) => parseSingle(await store.read(connection, key)) ?? null,
        write: (connection, key, value) => store.write(connection, key, value, false),
      }),
    ),
    bank: store.wrap<BankCall>(bankInSql(createAccounts(store))),
    predicate: store.wrap<PredicateCall>(
      predicateInSql({
        search: (connection, table, owner) => readList(connection, listOf(table, owner)),
        insert: (connection, table, owner, row) => append(connection, listOf(table, owner), row),
      }),
    ),
  }
}
