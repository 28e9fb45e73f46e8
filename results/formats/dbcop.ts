/**
 * The histories of dbcop (Biswas and Enea, OOPSLA 2019): sessions of transactions that read and write registers. The
 * version of the paper wrote `history.bincode`, which PolySI and VeriStrong use too. Later versions write JSON or text.
 */

import type { Key } from '../../checkers/core/history/history.ts'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import { BinaryReader } from './binary.ts'
import { toExactValue } from './edn-numbers.ts'
import { excerpt, type HistoryFormat } from './format.ts'
import { FormatError } from './format-error.ts'
import { parseExactJson } from './rounded-numbers.ts'
import { addSessions, type RegisterAccess, type Sessions, type Transaction, zeroAsNull } from './sessions.ts'

export const dbcop: HistoryFormat = {
  name: 'dbcop',
  summary: "dbcop's history.bincode",
  jepsen: false,
  // The file begins with five small 64-bit numbers, a description, and the date of the run.
  recognises: (head) => /^.{1,12}\0{4}.{0,1000}\0\d{4}-\d\d-\d\dT/s.test(head),
  read: (source, sink) => addSessions(readBincode(new BinaryReader(source.name, source.rest())), sink),
}

export const dbcopJson: HistoryFormat = {
  name: 'dbcop-json',
  summary: `dbcop's sessions of {"events", "committed"}`,
  jepsen: false,
  recognises: (head) => /^\s*(\{\s*"params"\s*:\s*\{|\[[\s[\],]*\[\s*\{\s*"(events|committed)")/.test(head),
  read: (source, sink) => addSessions(withInitialZeros(readJson(source.rest().toString(), source.name)), sink),
}

export const dbcopText: HistoryFormat = {
  name: 'dbcop-text',
  summary: "dbcop's lines such as [x:=1 y==2]",
  jepsen: false,
  recognises: (head) => /^\s*(\/\/.*\n\s*)*\[\s*\w+(:=|==)/.test(head),
  read: (source, sink) => addSessions(withInitialZeros(readText(source.rest().toString(), source.name)), sink),
}

/**
 * The size of the header with dbcop's generator parameters: an ID, and the numbers of nodes, keys, transactions and
 * events.
 */
const PARAMETER_BYTES = 5 * 8

const readBincode = (reader: BinaryReader): Sessions => {
  const length = (what: string): number => {
    const found = reader.unsignedLittleEndian(`the number of ${what}`)
    if (typeof found === 'number' && found <= reader.left) return found
    throw reader.error(`found ${found} ${what}: expected what fits into ${reader.left} bytes`)
  }
  const list = <T>(what: string, read: () => T): T[] => Array.from({ length: length(what) }, read)
  const readEvent = (): RegisterAccess[] => {
    const kind = reader.flag('whether an event writes') ? 'w' : 'r'
    const key = reader.unsignedLittleEndian('a key')
    const value = zeroAsNull(reader.unsignedLittleEndian('a value'))
    return reader.flag('whether an event succeeded') ? [[kind, key, value]] : []
  }
  const readTransaction = (): Transaction => ({
    accesses: list('events', readEvent).flat(),
    outcome: reader.flag('whether a transaction committed') ? 'ok' : 'fail',
  })
  reader.skip(PARAMETER_BYTES, "dbcop's parameters")
  for (const text of ['the description', 'the start', 'the end']) reader.skip(length(`bytes of ${text}`), text)
  const sessions = list('sessions', () => list('transactions', readTransaction))
  if (reader.left === 0) return new Map(sessions.entries())
  reader.byte('more')
  throw reader.error('found more after the last session: expected the end of the file')
}

const readJson = (text: string, name: string): Sessions => {
  const wrong = (place: string, found: unknown, expected: string): FormatError =>
    new FormatError(`${name}: ${place}: found ${excerpt(found)}: expected ${expected}`)
  const list = <T>(value: unknown, place: string, read: (one: unknown, place: string) => T): T[] => {
    if (!Array.isArray(value)) throw wrong(place, value, 'a list')
    return value.map((one, nth) => read(one, `${place}[${nth}]`))
  }
  const readEvent = (event: unknown, place: string): RegisterAccess => {
    const { Read, Write } = fieldsOf(event)
    const { variable, version } = fieldsOf(Read ?? Write)
    const [kind, key, value] = Array.isArray(event) ? event : [Read ? 'r' : 'w', variable, version]
    const isKnown = kind === 'r' ? value === null || isName(value) : kind === 'w' && isName(value)
    if (isKnown && isName(key)) return [kind, key, value]
    throw wrong(place, event, '{"Read": {"variable", "version"}}, the same with "Write", or ["r", 1, 2]')
  }
  const readTransaction = (transaction: unknown, place: string): Transaction => {
    const { events, committed } = fieldsOf(transaction)
    if (typeof committed !== 'boolean') throw wrong(`${place}.committed`, committed, 'true or false')
    return {
      accesses: list(events, `${place}.events`, readEvent),
      outcome: committed ? 'ok' : 'fail',
    }
  }
  const whole = parseExactJson(text, name)
  const data = Array.isArray(whole) ? whole : fieldsOf(whole).data
  return new Map(list(data, 'data', (one, place) => list(one, place, readTransaction)).entries())
}

const isName = (value: unknown): boolean => typeof value === 'number' || typeof value === 'string'

const readText = (text: string, name: string): Sessions => {
  const sessions: Transaction[][] = [[]]
  for (const [nth, whole] of text.split('\n').entries()) {
    const wrong = (found: string, expected: string): FormatError =>
      new FormatError(`${name}:${nth + 1}: found ${excerpt(found)}: expected ${expected}`)
    const readEvent = (word: string): RegisterAccess => {
      const [, key, sign, value] = /^(\w+)(:=(?=\d)|==)(\d{1,20}|\?)$/.exec(word) ?? []
      if (key === undefined) throw wrong(word, 'x:=1, x==1 or x==?')
      return [sign === ':=' ? 'w' : 'r', key, value === '?' ? null : toExactValue(BigInt(value!))]
    }
    const line = whole.split('//')[0]!.trim()
    if (/^-+$/.test(line)) sessions.push([])
    else if (line.replaceAll(TRANSACTION, '').trim() !== '')
      throw wrong(line, 'transactions such as [x:=1 y==2], or --- between sessions')
    for (const [, events, mark] of line.matchAll(TRANSACTION)) {
      const accesses = (events!.match(/\S+/g) ?? []).map(readEvent)
      sessions.at(-1)!.push({ accesses, outcome: mark === '!' ? 'fail' : 'ok' })
    }
  }
  return new Map(sessions.entries())
}

const TRANSACTION = /\[([^[\]]*)\](!?)/g

/**
 * Treats a read of 0 as a read of the initial state, unless a transaction writes 0 to that key. For dbcop's newer
 * formats.
 */
const withInitialZeros = (sessions: Sessions): Sessions => {
  const written = new Set<Key>()
  for (const { accesses } of [...sessions.values()].flat())
    for (const [kind, key, value] of accesses) if (kind === 'w' && value === 0) written.add(key)
  const convert = ({ accesses, outcome }: Transaction): Transaction => ({
    accesses: accesses.map(([kind, key, value]) => [kind, key, value === 0 && !written.has(key) ? null : value]),
    outcome,
  })
  return new Map([...sessions].map(([process, all]) => [process, all.map(convert)]))
}
