/**
 * The parts from which `sql=generated` builds tables and statements. Every data type is stored in cells: a cell is the
 * row with one key, and holds a list of integers or a single one. Each table has the columns `id` (the key), `sk` (a
 * secondary key that is derived from it), `rev` (the integer that was written last), `v` (the content) and `pad`
 * (ballast).
 */
import type { Random } from '../../../harness/index.ts'
import type { Row } from '../connection.ts'

/** Every part has a name, which `sql-without` takes. */
export interface Part {
  readonly name: string
  /**
   * The weakest isolation at which this part is equivalent to the others; absent: any level.
   * - `snapshot-isolation`: it loses updates, misses rows or sees two snapshots unless the database aborts one of two
   *   concurrent writers of a row.
   * - `serializable`: it relies on the database to prevent phantoms.
   */
  readonly needs?: 'snapshot-isolation' | 'serializable'
}

/** The keys, partitions and storage of a table. */
export interface Layout extends Part {
  /** Whether `id` has a unique index, which upserts need. */
  readonly isUnique: boolean
  /** @param columns the definitions of the columns, separated by commas */
  create(table: string, columns: string, random: Random): readonly string[]
}

/** How the column `v` stores integers. */
export interface Encoding extends Part {
  readonly type: string
  literal(values: readonly number[]): string
  /** Joins two lists. Absent if the type holds only one integer. */
  concat?(list: string, tail: string): string
  /** Converts the column to text: integers with commas between them, in brackets or not. */
  toText(column: string): string
}

/** The column `sk` and its index. */
export interface SecondaryKey extends Part {
  readonly type: string
  /** The index contains `v`, and cannot store a list. */
  readonly needsNumber?: true
  /** Absent if the database computes the column. */
  value?(key: number): string
  matches(column: string, key: number): string
  index(table: string): string
}

/** A way to find the row of a key. */
export interface Lookup extends Part {
  /** @param row the name of the table or its alias in the statement */
  where(row: string, key: number, table: Table): string
}

export interface Table {
  readonly name: string
  readonly encoding: Encoding
  readonly secondaryKey: SecondaryKey
}

/** The pieces of SQL that concern one cell. */
export interface Cell {
  readonly table: string
  readonly key: number
  /** The condition that finds the row. `row` is an alias of the table. */
  where(row?: string): string
  /** The content as text. */
  text(row?: string): string
  /** A query whose only column is the content as text. */
  readonly select: string
  /** The columns and values of a new row with this content. */
  row(values: readonly number[]): { readonly columns: string; readonly values: string }
  insert(values: readonly number[]): string
  /** Sends a statement. */
  run(text: string): Promise<readonly Row[]>
}

/** An append to a cell, or a write that replaces its content. */
export interface Change extends Cell {
  readonly value: number
  /** The assignments of an UPDATE. `row` names the row with the old content. */
  set(row?: string): string
  /** Runs an UPDATE of the cell with these assignments. @returns whether it found the row */
  update(assignments: string): Promise<boolean>
  /** Reads the cell, and computes its new content in the client. */
  compute(): Promise<{ readonly values: readonly number[]; readonly assignments: string }>
}

export interface Read extends Part {
  /** It locks or writes, so it must not go to a replica. */
  readonly locks?: true
  /** Returns a row with the content as text. If the cell does not exist, it returns no row or NULL. */
  run(cell: Cell): Promise<readonly Row[]>
}

/** Creates the row or changes it. */
export interface Write extends Part {
  readonly needsUniqueKey?: true
  run(change: Change): Promise<unknown>
}

/** A statement that changes no content. */
export interface Extra extends Part {
  text(table: string): string
}

export interface Grammar {
  readonly layouts: readonly Layout[]
  readonly encodings: readonly Encoding[]
  readonly secondaryKeys: readonly SecondaryKey[]
  readonly lookups: readonly Lookup[]
  readonly reads: readonly Read[]
  readonly writes: readonly Write[]
  /** Statements that change how the rest of a transaction is executed. */
  readonly settings: readonly Extra[]
  /** Maintenance that runs between transactions. */
  readonly chores: readonly Extra[]
  /** Runs an UPDATE. @returns whether it found a row */
  update(run: Cell['run'], text: string): Promise<boolean>
}
