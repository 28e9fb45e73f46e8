/**
 * Reads and changes one cell with a given statement and lookup. Values are part of the text, so that a proof can be
 * pasted.
 */
import { MalformedAnswer } from '../../../harness/index.ts'
import { parseInteger } from '../../shared/clients.ts'
import type { Row } from '../connection.ts'
import type { Cell, Change, Grammar, Lookup, Table } from './grammar.ts'

/** A table of one run. */
export interface DrawnTable extends Table {
  /** The length of `pad`. Long rows fill pages quickly, or are stored outside them. */
  readonly padding: number
}

export const createCell = (table: DrawnTable, lookup: Lookup, key: number, run: Cell['run']): Cell => {
  const { name, encoding, secondaryKey, padding } = table
  const where = (row = name) => lookup.where(row, key, table)
  const text = (row = name) => encoding.toText(`${row}.v`)
  const row = (values: readonly number[]) => {
    const fields = {
      id: key,
      ...(secondaryKey.value && { sk: secondaryKey.value(key) }),
      rev: values.at(-1),
      v: encoding.literal(values),
      ...(padding > 0 && { pad: `repeat('x', ${padding})` }),
    }
    return { columns: Object.keys(fields).join(', '), values: Object.values(fields).join(', ') }
  }
  const insert = (content: readonly number[]): string => {
    const { columns, values } = row(content)
    return `INSERT INTO ${name} (${columns}) VALUES (${values})`
  }
  const select = `SELECT ${text()} FROM ${name} WHERE ${where()}`
  return { table: name, key, where, text, select, row, insert, run }
}

/** @param isAppend whether `value` follows the old content, or replaces it */
export const createChange = (
  grammar: Grammar,
  { name, encoding }: Table,
  cell: Cell,
  { value, isAppend }: { readonly value: number; readonly isAppend: boolean },
): Change => {
  const assign = (content: string): string => `v = ${content}, rev = ${value}`
  const literal = encoding.literal([value])
  return {
    ...cell,
    value,
    set: (row = name) => assign(isAppend ? encoding.concat!(`${row}.v`, literal) : literal),
    update: (assignments) => grammar.update(cell.run, `UPDATE ${name} SET ${assignments} WHERE ${cell.where()}`),
    compute: async () => {
      const values = [...(isAppend ? parseCell(await cell.run(cell.select)) : []), value]
      return { values, assignments: assign(encoding.literal(values)) }
    },
  }
}

/** Parses the answer to a read. A missing cell is an empty list. @throws MalformedAnswer */
export const parseCell = (rows: readonly Row[]): readonly number[] => {
  if (rows.length > 1) throw new MalformedAnswer(rows, 'at most one row for a key')
  const text = rows[0]?.[0]
  if (text === undefined || text === null) return []
  return String(text)
    .replace(/^[[{](.*)[\]}]$/, '$1')
    .split(/, ?/)
    .map(parseInteger)
}

/** Parses the answer to a read of a cell that holds one integer. @throws MalformedAnswer */
export const parseSingle = (rows: readonly Row[]): number | undefined => {
  const values = parseCell(rows)
  if (values.length > 1) throw new MalformedAnswer(values, 'one integer')
  return values[0]
}
