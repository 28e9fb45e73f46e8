/** The values in the packets of MySQL and MariaDB: in statements, parameters and rows. */
import { createRequire } from 'node:module'
import { MASK } from '../../../base/secrets.ts'
import type { Output } from './packet.ts'
import { shorten, toPrintableText } from './readable.ts'
import { findParameterColumns, SECRET_COLUMN, toLine } from './sql.ts'

/** The part of mysql2's `Packet` that schism uses. */
export interface Fields
  extends Record<
      `read${'S' | ''}Int${8 | 16 | 32}` | 'readFloat' | 'readDouble' | 'readLengthCodedNumber',
      () => number
    >,
    Record<`read${'S' | ''}Int64String` | 'readTimeString', () => string> {
  offset: number
  readDateTimeString(decimals: number): string
  readBuffer(size?: number): Buffer
  readLengthCodedBuffer(): Buffer | null
  readLengthCodedNumberExt(tag: number): number
}

// mysql2 does not export its parser, so this loads the files by their paths.
const fromMysql2 = createRequire(createRequire(import.meta.url).resolve('mysql2'))
const Packet: new (id: number, bytes: Buffer, start: number, end: number) => Fields =
  fromMysql2('./lib/packets/packet.js')
const TYPE_NAMES: Readonly<Record<number, string>> = fromMysql2('./lib/constants/types.js')

/** The parser trusts its server. It would read beyond the end, and print a stack trace for an invalid length. */
export class StrictFields extends Packet {
  constructor(private readonly payload: Buffer) {
    super(0, payload, 0, payload.length)
    this.offset = 0
  }

  override readLengthCodedNumberExt = (tag: number): number => {
    if (!(tag < 0xff)) throw new Error('expected a length')
    return Packet.prototype.readLengthCodedNumberExt.call(this, tag)
  }

  override readBuffer(size = this.payload.length - this.offset): Buffer {
    if (!(size >= 0 && this.offset + size <= this.payload.length)) throw new Error('expected more bytes')
    return super.readBuffer(size)
  }
}

export interface Column {
  readonly name: string
  readonly type: number
  readonly isUnsigned: boolean
  readonly isSecret: boolean
}

/** A buffer is a view of its packet. */
export type Value = Buffer | string | number | null

const MAX_VALUE = 200
const UNSIGNED_COLUMN = 0x20

export const readColumn = (payload: Buffer): Column => {
  const fields = new StrictFields(payload)
  const [name = '', original] = Array.from({ length: 6 }, () => String(fields.readLengthCodedBuffer())).slice(4)
  // MariaDB may insert further fields, so the type and the flags are found from the end.
  const [type, flags] = payload.subarray(-6)
  const isSecret = SECRET_COLUMN.test(`${name} ${original}`)
  return { name: shorten(toLine(name), MAX_VALUE), type: type!, isUnsigned: (flags! & UNSIGNED_COLUMN) !== 0, isSecret }
}

/** Reads a value in the binary format of prepared statements. */
export const readBinaryValue = (fields: Fields, { type, isUnsigned }: Pick<Column, 'type' | 'isUnsigned'>): Value => {
  const [name = '', sign] = [TYPE_NAMES[type], isUnsigned ? '' : 'S'] as const
  if (name === 'TINY') return fields[`read${sign}Int8`]()
  if (name === 'SHORT' || name === 'YEAR') return fields[`read${sign}Int16`]()
  if (name === 'LONG' || name === 'INT24') return fields[`read${sign}Int32`]()
  if (name === 'LONGLONG') return fields[`read${sign}Int64String`]()
  if (name === 'FLOAT') return Number(fields.readFloat().toPrecision(7))
  if (name === 'DOUBLE') return fields.readDouble()
  if (name === 'TIME') return fields.readTimeString()
  if (/DATE|TIMESTAMP/.test(name)) return fields.readDateTimeString(6).replace(/\.0+$/, '')
  return name === 'NULL' ? null : fields.readLengthCodedBuffer()
}

export const hasBit = (bitmap: Buffer, at: number): boolean => (bitmap[at >> 3]! & (1 << (at & 7))) !== 0

/** Also masks the value in its packet. */
export const describeValue = (value: Value, isSecret: boolean, output: Output): string => {
  if (value === null) return 'NULL'
  if (!Buffer.isBuffer(value)) return isSecret ? MASK : String(value)
  if (!isSecret) return shorten(toPrintableText(output.mask(value)), MAX_VALUE)
  output.hide(value)
  value.fill('*')
  return MASK
}

/** Comments and quoted names, which may contain a quote or `?`; and in group 1, a string or a parameter. */
const TOKEN = /\/\*[^!].*?(?:\*\/|$)|(?:--\s|#)[^\n]*|`[^`]*`|('(?:[^'\\]+|\\.?|'')*'?|"(?:[^"\\]+|\\.?|"")*"?|\?)/gs
/** The statements that manage accounts have their passwords in other places than columns. */
const ACCOUNT_PASSWORD =
  /(?:identified (?:\S+ \S+ )?(?:by|as|using)|replace|password ?\(|password for [^=]{1,200}=) ?\$(\d+)/gi

/** Masks the secret strings of a statement, in place. Returns its text, and which of its parameters are secret. */
export const readStatement = (sql: Buffer, output: Output): { text: string; secrets: readonly boolean[] } => {
  const values: { readonly token: string; readonly at: number }[] = []
  // Clients often put the values into the statement. With numbers in their places, they look like parameters.
  const numbered = toLine(
    sql.toString('latin1').replace(TOKEN, (all, token: string | undefined, at: number) => {
      if (token !== undefined) return `$${values.push({ token, at })}`
      return all.startsWith('`') ? all : ' '
    }),
  )
  const columns = SECRET_COLUMN.test(numbered) ? findParameterColumns(numbered) : []
  const passwords = new Set([...numbered.matchAll(ACCOUNT_PASSWORD)].map(([, number]) => Number(number) - 1))
  const secrets = values.flatMap(({ token, at }, nth) => {
    const isSecret = passwords.has(nth) || SECRET_COLUMN.test(columns[nth] ?? '')
    if (token === '?') return isSecret
    if (isSecret) describeValue(sql.subarray(at + 1, at + token.length - 1), true, output)
    return []
  })
  return { text: toLine(output.mask(sql).toString()), secrets }
}
