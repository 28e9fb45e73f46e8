/** The statements that clients send to a database, and the page changes that they produce. */
import type { Json } from '../../../harness/index.ts'
import { type Command, evaluate, type Result } from '../shared/store.ts'
import type { PageChange } from './volume.ts'

export type PageAccess = readonly [kind: 'r' | 'w', page: string, value: Json]

export type Statement =
  | Command
  /** Reads and writes several pages atomically. Returns what was read and written. */
  | { readonly f: 'txn'; readonly accesses: readonly PageAccess[] }
  /** Reads several pages as of one moment. */
  | { readonly f: 'read'; readonly keys: readonly string[] }

export interface StatementResult {
  readonly result: Result
  /** The statement's page changes. They form one mini-transaction, which takes effect atomically. */
  readonly redo: readonly PageChange[]
}

export const listPages = (statement: Statement): readonly string[] => {
  if (statement.f === 'txn') return statement.accesses.map(([, page]) => page)
  return 'keys' in statement ? statement.keys : [statement.key]
}

/** Computes a statement's result and its page changes, without applying them. `read` returns the contents of a page. */
export const executeStatement = (statement: Statement, read: (page: string) => Json): StatementResult => {
  if ('keys' in statement) return { result: { value: statement.keys.map(read) }, redo: [] }
  if (statement.f === 'txn') {
    const written = new Map<string, Json>()
    const value = statement.accesses.map(([kind, page, wanted]): Json => {
      if (kind === 'w') written.set(page, wanted)
      return [kind, page, written.get(page) ?? read(page)]
    })
    return { result: { value }, redo: [...written].map(([key, after]) => toWriteRedo(key, after)) }
  }
  const { result, after } = evaluate(statement, read(statement.key))
  if (after === undefined) return { result, redo: [] }
  return {
    result,
    redo: [statement.f === 'append' ? statement : toWriteRedo(statement.key, after)],
  }
}

const toWriteRedo = (key: string, value: Json): PageChange => ({ f: 'write', key, value })
