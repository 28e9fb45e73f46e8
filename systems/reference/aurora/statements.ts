/** The statements that clients send to a database, and the page changes that they produce. */
import type { Json } from '../../../harness/index.ts'
import { type Command, evaluate, type Result } from '../shared/store.ts'
import type { Redo } from './volume.ts'

export type Access = readonly [kind: 'r' | 'w', page: string, value: Json]

export type Statement =
  | Command
  /** Reads and writes several pages atomically. Returns what was read and written. */
  | { readonly f: 'txn'; readonly accesses: readonly Access[] }
  /** Reads several pages as of one moment. */
  | { readonly f: 'read'; readonly keys: readonly string[] }

export interface Execution {
  readonly result: Result
  /** One mini-transaction, which takes effect atomically. */
  readonly redo: readonly Redo[]
}

export const pagesOf = (statement: Statement): readonly string[] => {
  if (statement.f === 'txn') return statement.accesses.map(([, page]) => page)
  return 'keys' in statement ? statement.keys : [statement.key]
}

/** @param read returns the contents of a page */
export const execute = (statement: Statement, read: (page: string) => Json): Execution => {
  if ('keys' in statement) return { result: { value: statement.keys.map(read) }, redo: [] }
  if (statement.f === 'txn') {
    const written = new Map<string, Json>()
    const value = statement.accesses.map(([kind, page, wanted]): Json => {
      if (kind === 'w') written.set(page, wanted)
      return [kind, page, written.get(page) ?? read(page)]
    })
    return { result: { value }, redo: [...written].map(([key, after]) => writeOf(key, after)) }
  }
  const { result, after } = evaluate(statement, read(statement.key))
  if (after === undefined) return { result, redo: [] }
  return { result, redo: [statement.f === 'append' ? statement : writeOf(statement.key, after)] }
}

const writeOf = (key: string, value: Json): Redo => ({ f: 'write', key, value })
