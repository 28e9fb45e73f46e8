/**
 * The protocol of MySQL and MariaDB, as in `SELECT * FROM accounts WHERE id = ? [7]` and `{id: 7, balance: 100} 1 row`:
 * https://mariadb.com/kb/en/clientserver-protocol/. mysql2 reads the fields, but cannot follow a connection of others.
 */
import { pluralize } from '../../../../checkers/shared/format.ts'
import {
  type Column,
  describeValue,
  type Fields,
  hasBit,
  readBinaryValue,
  readColumn,
  readStatement,
  StrictFields,
} from './mysql-values.ts'
import { createSplitter, type Output, type Protocol } from './packet.ts'
import { toPrintableText } from './readable.ts'

const HEADER_SIZE = 4
const PROTOCOL_VERSION = 10
/** A login has so many bytes of settings before the name of its user. */
const LOGIN_SETTINGS = 32
const COMMAND = {
  quit: 1,
  query: 3,
  changeUser: 17,
  prepare: 22,
  execute: 23,
  longData: 24,
  close: 25,
  fetch: 28,
  bulk: 250,
}
const OTHER_COMMANDS: Readonly<Record<number, string>> = {
  2: 'USE',
  14: 'ping',
  26: 'resets a statement',
  31: 'resets the session',
}
const ANSWER = { ok: 0, localFile: 0xfb, end: 0xfe, error: 0xff }
const CAPABILITY = { compression: (1 << 5) | (1 << 26), tls: 1 << 11, attributes: 1 << 27 }
const STATUS = { moreResults: 8, cursor: 0x40 }
const SQL_STATE = /^#\w{5}/
/** MariaDB reports progress as an error with this code. */
const PROGRESS = 0xffff
/** With this ID, a client of MariaDB executes a statement without waiting for the answer to its preparation. */
const LAST_STATEMENT = 0xffffffff

interface Statement {
  readonly text: string
  /** Whether each parameter is secret. */
  readonly secrets: readonly boolean[]
  /** The parameters that were sent ahead. */
  readonly long: Set<number>
  types: readonly Pick<Column, 'type' | 'isUnsigned'>[]
  columns: readonly Column[]
}

/** Reads one answer. Each `yield` waits for the next packet. */
type Answer<Result = void> = Generator<void, Result, Buffer>

/** Old clients get this packet after columns and rows. New ones get a longer one, and only after rows. */
const isShortEnd = (payload: Buffer): boolean => payload[0] === ANSWER.end && payload.length === 5

const readOk = (payload: Buffer) => {
  if (isShortEnd(payload)) return { rows: 0, id: 0, status: payload.readUInt16LE(3) }
  const fields = new StrictFields(payload.subarray(1))
  return { rows: fields.readLengthCodedNumber(), id: fields.readLengthCodedNumber(), status: fields.readInt16() }
}

class Session {
  private readonly statements = new Map<number, Statement>()
  /** The answers that the client waits for, oldest first. */
  private readonly answers: Answer[] = []
  /** What the server offers, and after the login what both sides use. */
  private capabilities = 0
  private phase: 'start' | 'greeted' | 'login' | 'commands' = 'start'

  constructor(private readonly output: Output) {
    output.store()
  }

  readonly request = this.toReader((payload, sequence) => this.readRequest(payload, sequence))
  readonly answer = this.toReader((payload) => this.readAnswer(payload))

  /** @param read returns how many bytes of the payload may be stored */
  private toReader(read: (payload: Buffer, sequence: number) => number) {
    const split = createSplitter(
      HEADER_SIZE,
      (header) => header.readUIntLE(0, 3),
      (header, payload) => {
        if (this.phase === 'commands' && this.capabilities & CAPABILITY.compression) throw new Error('compressed')
        const kept = Math.min(payload.length, read(payload, header[3]!))
        this.output.store(header, this.output.mask(payload.fill(0, kept)))
        if (this.phase === 'login' && this.capabilities & CAPABILITY.tls) throw new Error('encrypted')
      },
    )
    return (_: Buffer, raw: Buffer): void => split(raw)
  }

  private expect(answer: Answer): void {
    answer.next()
    this.answers.push(answer)
  }

  private readRequest(payload: Buffer, sequence: number): number {
    if (this.phase === 'greeted') {
      this.capabilities &= payload.readUInt32LE()
      this.startLogin()
      return LOGIN_SETTINGS
    }
    // Only the first packet of an exchange is a command. The others have passwords or the content of a file.
    if (sequence !== 0 || this.phase === 'login') return 0
    this.phase = 'commands'
    const [command = 0] = payload
    const fields = new StrictFields(payload.subarray(1))
    if (command === COMMAND.query) this.readQuery(fields)
    else if (command === COMMAND.prepare) this.readPreparation(fields)
    else if (command === COMMAND.execute) return this.readExecution(fields) ? payload.length : 1
    else {
      this.readOtherCommand(command, fields)
      return command === COMMAND.fetch || command === COMMAND.close ? payload.length : 1
    }
    return payload.length
  }

  private readOtherCommand(command: number, fields: Fields): void {
    const { say } = this.output
    if (command === COMMAND.quit) say('disconnects')
    else if (command === COMMAND.changeUser) this.startLogin()
    else if (command === COMMAND.close) this.statements.delete(fields.readInt32())
    else if (command === COMMAND.longData) this.statements.get(fields.readInt32())?.long.add(fields.readInt16())
    else if (command === COMMAND.bulk) {
      say(`${this.statements.get(fields.readInt32())?.text ?? 'executes a statement'} […]`)
      this.expect(this.readResults({ columns: [] }))
    } else if (command === COMMAND.fetch) {
      say('fetches rows')
      this.expect(this.readFetched(this.statements.get(fields.readInt32())))
    } else {
      say(OTHER_COMMANDS[command] ?? `command ${command}`)
      if (OTHER_COMMANDS[command] === 'USE') say(describeValue(fields.readBuffer(), false, this.output))
      this.expect(this.readOtherAnswer())
    }
  }

  private startLogin(): void {
    this.phase = 'login'
    this.output.say('connects')
    this.expect(this.readLoginAnswer())
  }

  private readQuery(fields: Fields): void {
    if (this.capabilities & CAPABILITY.attributes) {
      const count = fields.readLengthCodedNumber()
      fields.readLengthCodedNumber()
      this.readParameters(fields, count, { text: '', secrets: [], long: new Set(), types: [], columns: [] })
    }
    this.output.say(readStatement(fields.readBuffer(), this.output).text)
    this.expect(this.readResults())
  }

  private readPreparation(fields: Fields): void {
    const statement = {
      ...readStatement(fields.readBuffer(), this.output),
      long: new Set<number>(),
      types: [],
      columns: [],
    }
    this.statements.set(LAST_STATEMENT, statement)
    this.output.say(`prepares ${statement.text}`)
    this.expect(this.readPrepared(statement))
  }

  /** Returns whether the statement is known. */
  private readExecution(fields: Fields): boolean {
    const id = fields.readInt32()
    const statement = this.statements.get(id)
    this.output.say(statement?.text ?? `executes statement ${id}`)
    this.expect(this.readResults(statement ?? { columns: [] }))
    if (statement === undefined) return false
    // These are the flags, and the number of repetitions.
    fields.readBuffer(5)
    const { length } = statement.secrets
    const hasCount = length > 0 && this.capabilities & CAPABILITY.attributes
    const values = this.readParameters(fields, hasCount ? fields.readLengthCodedNumber() : length, statement)
    if (length > 0) this.output.say(`[${values.slice(0, length).join(', ')}]`)
    statement.long.clear()
    return true
  }

  private readParameters(fields: Fields, count: number, statement: Statement): readonly string[] {
    if (count === 0) return []
    const nulls = fields.readBuffer(Math.ceil(count / 8))
    // A client may send the types only with the first execution.
    if (fields.readInt8() === 1)
      statement.types = Array.from({ length: count }, () => {
        const [type, flags] = fields.readBuffer(2)
        if (this.capabilities & CAPABILITY.attributes) fields.readLengthCodedBuffer()
        return { type: type!, isUnsigned: flags !== 0 }
      })
    return statement.types.map((type, at) => {
      if (statement.long.has(at)) return '…'
      const value = hasBit(nulls, at) ? null : readBinaryValue(fields, type)
      return describeValue(value, statement.secrets[at] ?? false, this.output)
    })
  }

  private readAnswer(payload: Buffer): number {
    const { output, answers } = this
    const isLogin = this.phase === 'login'
    if (this.phase === 'start') this.readGreeting(payload)
    else if (payload[0] === ANSWER.error) {
      const code = payload.readUInt16LE(1)
      if (code === PROGRESS) return payload.length
      // The message of a refused login names the user.
      if (isLogin) payload.fill('*', ...findQuoted(payload))
      const message = toPrintableText(output.mask(payload.subarray(3)))
      output.say(`ERROR ${code} ${message.replace(SQL_STATE, '')}`)
      answers.shift()
      if (isLogin) this.phase = 'commands'
    } else if (answers.length > 0) {
      if (answers[0]!.next(payload).done) answers.shift()
      if (this.phase === 'login') return 1
    } else if (!isShortEnd(payload)) output.say(toPrintableText(output.maskUnknown(payload)))
    return payload.length
  }

  private readGreeting(payload: Buffer): void {
    // The version is followed by the ID of the connection and by the start of the challenge.
    const rest = payload.subarray(payload.indexOf(0) + 14)
    this.capabilities = rest.readUInt16LE() | (rest.readUInt16LE(5) << 16)
    this.phase = 'greeted'
  }

  private *readLoginAnswer(): Answer {
    while ((yield)[0] !== ANSWER.ok);
    this.phase = 'commands'
    this.output.say('accepted')
  }

  /** The packet that ends the columns of a prepared statement may come after that answer has been read. */
  private *readFirst(): Answer<Buffer> {
    const payload = yield
    return isShortEnd(payload) ? yield : payload
  }

  private *readOtherAnswer(): Answer {
    const payload = yield
    const isOk = payload[0] === ANSWER.ok || payload[0] === ANSWER.end
    this.output.say(isOk ? 'OK' : toPrintableText(this.output.maskUnknown(payload)))
  }

  private *readColumns(count: number): Answer<readonly Column[]> {
    const columns: Column[] = []
    while (columns.length < count) columns.push(readColumn(yield* this.readFirst()))
    return columns
  }

  private *readPrepared(statement: Statement): Answer {
    const payload = yield* this.readFirst()
    this.statements.set(payload.readUInt32LE(1), statement)
    this.output.say('prepared')
    yield* this.readColumns(payload.readUInt16LE(7))
    statement.columns = yield* this.readColumns(payload.readUInt16LE(5))
  }

  /** @param prepared the statement, if it is a prepared one */
  private *readResults(prepared?: Pick<Statement, 'columns'>): Answer {
    for (let status = STATUS.moreResults; status & STATUS.moreResults;) {
      const payload = yield* this.readFirst()
      if (payload[0] === ANSWER.localFile) continue
      if (payload[0] === ANSWER.ok) {
        const ok = readOk(payload)
        this.output.say(
          `OK${ok.rows === 0 ? '' : ` ${pluralize(ok.rows, 'row')}`}${ok.id === 0 ? '' : `, ID ${ok.id}`}`,
        )
        status = ok.status
        continue
      }
      const fields = new StrictFields(payload)
      const count = fields.readLengthCodedNumber()
      // With a further zero, MariaDB says that the columns are the same as before.
      const isCached = fields.readInt8() === 0
      const columns = isCached ? (prepared?.columns ?? []) : yield* this.readColumns(count)
      if (prepared) prepared.columns = columns
      const next = yield
      const hasEnded = !isShortEnd(next) || readOk(next).status & STATUS.cursor
      status = yield* this.readRows(hasEnded ? next : yield, columns, prepared !== undefined)
    }
  }

  private *readFetched(statement: Statement | undefined): Answer {
    yield* this.readRows(yield, statement?.columns ?? [], true)
  }

  /** Returns the status of the server after the last row. */
  private *readRows(first: Buffer, columns: readonly Column[], isBinary: boolean): Answer<number> {
    let [payload, count] = [first, 0]
    for (; payload[0] !== ANSWER.end; payload = yield, count++) {
      if (columns.length === 0) throw new Error('expected columns')
      const fields = new StrictFields(payload)
      // A binary row starts with a zero, and with two unused bits.
      const nulls = isBinary ? fields.readBuffer(1 + Math.ceil((columns.length + 2) / 8)) : undefined
      const cells = columns.map((column, at) => {
        const value = !nulls
          ? fields.readLengthCodedBuffer()
          : hasBit(nulls, at + 10)
            ? null
            : readBinaryValue(fields, column)
        return `${column.name}: ${describeValue(value, column.isSecret, this.output)}`
      })
      this.output.say(`{${cells.join(', ')}}`)
    }
    this.output.say(pluralize(count, 'row'))
    return readOk(payload).status
  }
}

/** Returns where the first text in quotes starts and ends. */
const findQuoted = (bytes: Buffer): readonly [number, number] => {
  const { index = 0, 0: text = '' } = /(?<=')[^']*/.exec(bytes.toString('latin1')) ?? {}
  return [index, index + text.length]
}

const isOnePacket = (bytes: Buffer): boolean =>
  bytes.length > HEADER_SIZE && bytes.readUInt32LE() === bytes.length - HEADER_SIZE

export const mysql: Protocol = {
  // A query can be read even if the capture has no login before it.
  matches: (first) =>
    isOnePacket(first) && first[4] === COMMAND.query && /^[a-z]{3}/i.test(first.toString('latin1', 5, 8)),
  matchesGreeting: (first) =>
    isOnePacket(first) && first[4] === PROTOCOL_VERSION && /^\d+\.\d/.test(first.toString('latin1', 5, 12)),
  open: (output) => new Session(output),
}
