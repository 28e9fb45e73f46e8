/** Builds the clients of every data type for an SQL database, given its dialect and a way to connect. */
import type { Call, Claim, Client, ClientContext, Option, Options, OptionValues, System } from '../../harness/index.ts'
import { createClient } from '../shared/clients.ts'
import type { Connection, SqlDataType, SqlSession } from './connection.ts'
import type { Dialect } from './dialect.ts'
import { createGeneratedTypes, type GeneratedTypes } from './generated/clients.ts'
import type { SetupState } from './generated/setup.ts'
import { bankInSql, fixedAccounts } from './types/bank.ts'
import { fixedRows, predicateInSql } from './types/predicate.ts'
import { register, set } from './types/register.ts'
import { listsAsRows, listsAsText, rwRegister } from './types/transactions.ts'

/** A connection to a node that may not be the client's own. */
export interface Route {
  readonly node: string
  readonly connection: Connection
}

/** Where a client sends its writes, and its transactions that only read. */
export type Routes = Readonly<Record<keyof SqlSession, Route>>

/** Returns the route's connection, and calls `onUse` whenever a statement or a transaction begins on it. */
const observe = ({ node, connection }: Route, onUse: (node: string) => void): Connection => ({
  run: (statement, values) => {
    onUse(node)
    return connection.run(statement, values)
  },
  begin: () => {
    onUse(node)
    return connection.begin()
  },
  commit: () => connection.commit(),
  classifyError: (error) => connection.classifyError(error),
  close: () => connection.close(),
})

/**
 * Returns a client factory for each data type.
 * @param open opens a connection to the client's own node, or routes for writing and reading
 */
export const createSqlClients = <O extends Options = Options>(
  dialectOf: (options: OptionValues) => Dialect,
  open: (context: ClientContext<O>) => Promise<Connection | Routes>,
) => {
  const client =
    <C extends Call>(
      fixed: (options: OptionValues) => SqlDataType<C>,
      choose?: (types: GeneratedTypes) => SqlDataType<C>,
    ) =>
    async (context: ClientContext<O>): Promise<Client<C>> => {
      const opened = await open(context)
      let servedBy: string | undefined
      const onUse = (node: string): void => {
        servedBy = node
      }
      const session =
        'reads' in opened
          ? { writes: observe(opened.writes, onUse), reads: observe(opened.reads, onUse) }
          : { writes: opened, reads: opened }
      const close = (): void => {
        session.writes.close()
        session.reads.close()
      }
      const { options, setup } = context
      const generated =
        setup === undefined || choose === undefined
          ? undefined
          : createGeneratedTypes(dialectOf(options).grammar, setup as SetupState)
      const dataType = generated && choose ? choose(generated) : fixed(options)
      // Pass errors through. Each operation classifies its own errors, because only it knows whether COMMIT was sent.
      const created = createClient({ close }, dataType(session), (error) => error)
      return { ...created, servedBy: () => servedBy, ...(generated && { sent: generated.sent }) }
    }
  return {
    register: client((options) => register(dialectOf(options))),
    set: client(() => set),
    'list-append': client(
      (options) => (options.lists === 'rows' ? listsAsRows : listsAsText(dialectOf(options))),
      ({ lists }) => lists,
    ),
    'rw-register': client(
      (options) => rwRegister(dialectOf(options)),
      ({ registers }) => registers,
    ),
    bank: client(
      (options) => bankInSql(fixedAccounts(dialectOf(options))),
      ({ bank }) => bank,
    ),
    predicate: client(
      () => predicateInSql(fixedRows),
      ({ predicate }) => predicate,
    ),
  }
}

/** The `lists` option, which selects how an SQL database stores the lists of list-append. */
export const listsOption = {
  type: 'choice',
  summary: 'storage of a list: one row of text, or one row for each element',
  choices: ['text', 'rows'],
  default: 'text',
} as const satisfies Option

/** Maps each data type to its consistency claim. All transactional data types share the claim `transactions`. */
export const buildSqlClaims = ({
  register,
  set,
  transactions,
}: Readonly<Record<'register' | 'set' | 'transactions', Claim>>): ReturnType<System['claims']> => ({
  register,
  set,
  'list-append': transactions,
  'rw-register': transactions,
  bank: transactions,
  predicate: transactions,
})
