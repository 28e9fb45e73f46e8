/**
 * PostgreSQL's protocol, as in `SELECT * FROM accounts WHERE id = $1 [7]` and `{id: 7, balance: 100} SELECT 1`.
 * `pg-protocol` parses only the server's messages.
 * https://www.postgresql.org/docs/current/protocol-message-formats.html has those of the client.
 */

import type { BackendMessage } from 'pg-protocol/dist/messages.js'
import { Parser } from 'pg-protocol/dist/parser.js'
import { fieldsOf } from '../../../../checkers/core/js-values.ts'
import type { Protocol } from './packet.ts'
import { shorten, toPrintableText } from './readable.ts'
import { findParameterColumns, SECRET_COLUMN, toLine } from './sql.ts'

const MAJOR_VERSION = 3
/** In place of the version, this asks for TLS or GSS, or cancels a query. */
const SPECIAL_REQUEST = 1234
const MAX_VALUE = 200
/** A connection with a longer message is shown as strings from there on. */
const MAX_MESSAGE = 2 ** 20

const readStrings = (body: Buffer, count: number): readonly string[] => body.toString().split('\0', count)

/**
 * A value in the binary format has no type here. Integers are the most common ones, and start with a zero or with all
 * bits set.
 */
const describeValue = (bytes: Buffer): string => {
  const isInteger = [2, 4, 8].includes(bytes.length) && (bytes[0] === 0 || bytes[0] === 255)
  if (!isInteger) return shorten(toPrintableText(bytes), MAX_VALUE)
  return String(bytes.length === 8 ? bytes.readBigInt64BE() : bytes.readIntBE(0, bytes.length))
}

/**
 * Reads the parameters of a Bind message. They follow the names of the portal and of the statement, and a list of
 * formats.
 */
const readParameters = (body: Buffer): readonly (Buffer | null)[] => {
  let at = body.indexOf(0, body.indexOf(0) + 1) + 1
  at += 2 + 2 * body.readUInt16BE(at)
  const count = body.readUInt16BE(at)
  at += 2
  return Array.from({ length: count }, () => {
    const length = body.readInt32BE(at)
    at += 4 + Math.max(0, length)
    return length < 0 ? null : body.subarray(at - length, at)
  })
}

/** The parser trusts its server. If an error lacks its last zero, it would read beyond the end for ever. */
const createStrictParser = (): Parser => {
  const parser = new Parser()
  const { reader } = parser as unknown as { reader: { offset: number; buffer: Buffer; string(length: number): string } }
  const readString = reader.string.bind(reader)
  reader.string = (length: number): string => {
    if (reader.offset + length > reader.buffer.length) throw new Error('expected more bytes')
    return readString(length)
  }
  return parser
}

class Session {
  private readonly statements = new Map<string, string>()
  private readonly answers = createStrictParser()
  private columns: readonly string[] = []
  /** The client's bytes that are not yet a whole message. */
  private open = Buffer.alloc(0)
  private hasStarted = false
  private awaitsEncryption = false

  constructor(
    private readonly say: (text: string) => void,
    private readonly hide: (secret: Buffer) => void,
  ) {}

  readonly request = (bytes: Buffer): void => {
    this.open = Buffer.concat([this.open, bytes])
    for (;;) {
      // Until the session has started, a message has no byte for its type.
      const start = this.hasStarted ? 1 : 0
      const end = this.open.length < start + 4 ? Infinity : start + this.open.readUInt32BE(start)
      if (end < start + 4 || this.open.length > MAX_MESSAGE) throw new Error('expected a length')
      if (this.open.length < end) return
      this.readRequest(this.open.toString('latin1', 0, start), this.open.subarray(start + 4, end))
      this.open = this.open.subarray(end)
    }
  }

  readonly answer = (bytes: Buffer): void => {
    if (this.awaitsEncryption && bytes.toString() !== 'N') throw new Error('encrypted')
    if (!this.awaitsEncryption) this.answers.parse(bytes, (message) => this.readAnswer(message))
    this.awaitsEncryption = false
  }

  private readRequest(type: string, body: Buffer): void {
    const [first = '', second = ''] = readStrings(body, 2)
    if (type === '') {
      this.hasStarted = body.readUInt16BE() === MAJOR_VERSION
      this.awaitsEncryption = !this.hasStarted
      if (this.hasStarted) this.say('connects')
    } else if (type === 'Q') this.say(toLine(first))
    else if (type === 'P') this.statements.set(first, toLine(second))
    else if (type === 'X') this.say('disconnects')
    else if (type === 'B') {
      const sql = this.statements.get(second) ?? second
      const columns = SECRET_COLUMN.test(sql) ? findParameterColumns(sql) : []
      const parameters = readParameters(body).map((value, at) => this.describeCell(value, columns[at]))
      this.say(sql)
      if (parameters.length > 0) this.say(`[${parameters.join(', ')}]`)
    }
  }

  private readAnswer(message: BackendMessage): void {
    const { name, fields, text, channel, payload, code, message: error } = fieldsOf(message)
    if (name === 'rowDescription') this.columns = (fields as { name: string }[]).map((field) => field.name)
    else if (name === 'dataRow') this.say(this.describeRow(fields as (string | null)[]))
    else if (name === 'backendKeyData') this.say('accepted')
    else if (name === 'commandComplete') this.say(String(text))
    // The rows of a prepared statement may come without a description, and must not get the names of another one.
    else if (name === 'readyForQuery') this.columns = []
    else if (name === 'error') this.say(`ERROR ${code} ${error}`)
    else if (name === 'notification') this.say(`NOTIFY ${channel} ${payload}`)
  }

  private describeCell(value: Buffer | null, column = ''): string {
    if (value === null) return 'NULL'
    if (!SECRET_COLUMN.test(column)) return describeValue(value)
    this.hide(value)
    return '***'
  }

  private describeRow(values: readonly (string | null)[]): string {
    const cells = values.map((value, at) => {
      const text = this.describeCell(value === null ? null : Buffer.from(value), this.columns[at])
      return this.columns[at] === undefined ? text : `${this.columns[at]}: ${text}`
    })
    return `{${cells.join(', ')}}`
  }
}

export const postgres: Protocol = {
  matches: (first) =>
    first.length >= 8 &&
    first.readUInt32BE() === first.length &&
    [MAJOR_VERSION, SPECIAL_REQUEST].includes(first.readUInt16BE(4)),
  open: ({ say, hide }) => new Session(say, hide),
}
