/**
 * Parses EDN, and the other forms that Clojure prints and reads, from bytes into plain JSON values. Keywords,
 * characters and regular expressions become strings; lists and vectors become arrays; sets become sorted arrays; maps
 * become objects; a tagged value becomes `{"#tag": value}`. It makes one pass without copying, because a history can
 * have a million events, which consist mostly of keywords, short numbers and vectors.
 */

import { fieldNames } from '../../checkers/shared/key-names.ts'
import { repairPrimitiveConversion } from './convertible.ts'
import { qualifyKey, sortElements } from './edn-collections.ts'
import { parseNumber } from './edn-numbers.ts'
import { ednCharacterNames, ednLiterals, isSymbol, stringEscapes } from './edn-words.ts'
import { excerpt } from './format.ts'
import type { FormatError } from './format-error.ts'
import { MAX_EXACT_DIGITS, TextCache, toByte } from './scan.ts'
import type { ByteSource } from './source.ts'

/** Thrown if the buffer ends inside a form. The caller can read more of the file and retry. */
export const INCOMPLETE_FORM = new Error('the form goes on')

/** Deepest nesting of a form. */
const MAX_DEPTH = 256
/** How deeply map keys may nest inside map keys. Each level escapes the inner key again, which doubles its length. */
const MAX_KEY_DEPTH = 8

const NEWLINE = 10
const QUOTE = toByte('"')
const HASH = toByte('#')
const COLON = toByte(':')
const MINUS = toByte('-')
const PLUS = toByte('+')
const CARET = toByte('^')
const APOSTROPHE = toByte("'")
const SEMICOLON = toByte(';')
const BACKSLASH = toByte('\\')
const EXCLAMATION = toByte('!')
const UNDERSCORE = toByte('_')
const OPEN_MAP = toByte('{')
const CLOSE_MAP = toByte('}')
const OPEN_VECTOR = toByte('[')
const CLOSE_VECTOR = toByte(']')
const OPEN_LIST = toByte('(')
const CLOSE_LIST = toByte(')')

const table = (characters: string): Uint8Array => {
  const table = new Uint8Array(256)
  for (const character of characters) table[toByte(character)] = 1
  return table
}
const space = table(' \t\n\r\f\v,')
/** Bytes that end a number or a name. Zero is the sentinel after the buffer's last byte. */
const delimiter = table(' \t\n\r\f\v,"()[]{};^\\\u0000')
/** The bytes that end a number: all delimiters, and also `#`. */
const numberDelimiter = delimiter.map((ends, one) => (one === HASH ? 1 : ends))
const digit = table('0123456789')

export class EdnParser {
  /** The offset of the next byte to read. */
  at = 0
  /** Whether a newline was consumed since `begin`. */
  lines = false
  private bytes: Buffer = Buffer.alloc(1)
  private end = 0
  private depth = 0
  private keyDepth = 0
  /** Positive inside a tag or an error, where any word is accepted as a value, such as a class or function name. */
  private lenient = 0
  private readonly names = new TextCache()
  private source!: ByteSource

  /** Starts parsing at the source's position. Call it again after the source has read more. */
  begin(source: ByteSource): void {
    this.source = source
    this.bytes = source.bytes
    this.at = source.at
    this.end = source.end
    this.depth = 0
    this.keyDepth = 0
    this.lenient = 0
    this.lines = false
  }

  /**
   * Skips one prefix of an event or of the whole history.
   * @returns whether a form must follow: true for a tag, metadata or a quote
   */
  skipPrefix(): boolean {
    const start = this.at
    const first = this.bytes[start]
    const second = first === HASH ? this.followingByte() : undefined
    if (this.skipIgnored()) return false
    if (second === CARET) this.at++
    if (first === APOSTROPHE) this.at++
    else if (first === CARET || second === CARET) this.meta()
    else if (this.tag() === '') throw this.unexpected(start, 'a map')
    return true
  }

  /** The name of a map's next field; undefined after the last one. */
  nextField(): string | undefined {
    if (this.nextByte() === CLOSE_MAP) {
      this.at++
      return undefined
    }
    const name = this.bytes[this.at] === COLON ? this.keyword() : this.key()
    if (this.nextByte() === CLOSE_MAP) throw this.unexpected(this.at, 'a value behind its key')
    return name
  }

  /** Parses a map key that is not a keyword, and converts it to a field name. */
  private key(): string {
    if (++this.keyDepth > MAX_KEY_DEPTH)
      throw this.source.error(this.at, `keys nested more than ${MAX_KEY_DEPTH} deep: expected fewer levels`)
    const name = fieldNames.of(this.value())
    this.keyDepth--
    return name
  }

  skipValue(): void {
    this.lenientValue()
  }

  /** Parses a value, accepting any word as a symbol. */
  lenientValue(): unknown {
    this.enter()
    this.lenient++
    const value = this.value()
    this.lenient--
    this.depth--
    return value
  }

  /** The next value. @throws INCOMPLETE, FormatError */
  value(): unknown {
    const first = this.nextByte()
    if (digit[first] === 1) return this.number()
    switch (first) {
      case COLON:
        return this.keyword()
      case QUOTE:
        return this.string()
      case OPEN_VECTOR:
        return this.list(CLOSE_VECTOR)
      case OPEN_LIST:
        return this.list(CLOSE_LIST)
      case OPEN_MAP:
        return this.map()
      case HASH:
        return this.dispatched()
      case BACKSLASH:
        return this.character()
      case CARET:
        return this.valueBehindMeta()
      case APOSTROPHE:
        this.at++
        return this.lenientValue()
      case MINUS:
      case PLUS:
        if (digit[this.followingByte()!] === 1) return this.number()
    }
    return this.word()
  }

  /** Skips white space, comments and discarded forms, and returns the next byte without consuming it. */
  private nextByte(): number {
    const { bytes } = this
    for (;;) {
      const one = bytes[this.at]!
      if (space[one] === 1) {
        if (one === NEWLINE) this.lines = true
        this.at++
      } else if (one === 0 && this.at >= this.end) throw INCOMPLETE_FORM
      else if ((one !== SEMICOLON && one !== HASH) || !this.skipIgnored()) return one
    }
  }

  /** Skips a comment or a discarded form; returns false if there is none. */
  private skipIgnored(): boolean {
    const first = this.bytes[this.at]
    const second = first === HASH ? this.followingByte() : undefined
    if (second === UNDERSCORE) {
      this.at += 2
      this.skipValue()
      return true
    }
    if (first !== SEMICOLON && second !== EXCLAMATION) return false
    const newline = this.bytes.indexOf(NEWLINE, this.at)
    if (newline < 0 || newline >= this.end) throw INCOMPLETE_FORM
    this.at = newline
    return true
  }

  private followingByte(): number | undefined {
    if (this.at + 1 >= this.end) throw INCOMPLETE_FORM
    return this.bytes[this.at + 1]
  }

  private enter(): void {
    if (++this.depth > MAX_DEPTH)
      throw this.source.error(this.at, `nested more than ${MAX_DEPTH} deep: expected an event`)
  }

  private list(close: number): unknown[] {
    this.enter()
    const elements: unknown[] = []
    this.at++
    while (this.nextByte() !== close) elements.push(this.value())
    this.at++
    this.depth--
    return elements
  }

  /** Parses a map. In a namespaced map, `space` is the default namespace of the keys, including the slash. */
  private map(space?: string): Readonly<Record<string, unknown>> {
    const start = this.at
    this.enter()
    const entries: [string, unknown][] = []
    this.at++
    for (;;) {
      const isKeyword = this.nextByte() === COLON
      const name = this.nextField()
      if (name === undefined) break
      const keyword = space === undefined ? name : qualifyKey(space, name)
      entries.push([isKeyword ? fieldNames.of(keyword) : name, this.value()])
    }
    this.depth--
    const object = Object.fromEntries(entries)
    if (Object.keys(object).length === entries.length) return repairPrimitiveConversion(object)
    throw this.unexpected(start, 'every key once')
  }

  /** Parses a form that begins with `#`. */
  private dispatched(): unknown {
    const start = this.at
    switch (this.followingByte()) {
      case OPEN_MAP:
        this.at++
        return sortElements(this.list(CLOSE_MAP))
      case OPEN_LIST:
        this.at++
        return { '#fn': this.lenientValue() }
      case QUOTE:
        this.at++
        return this.pattern()
      case HASH:
      case APOSTROPHE:
        return this.token()
      case CARET:
        this.at++
        return this.valueBehindMeta()
      case COLON: {
        this.at++
        const name = this.keyword()
        if (this.nextByte() === OPEN_MAP) return this.map(`${name}/`)
        throw this.unexpected(start, 'a map behind the namespace')
      }
    }
    const tag = this.tag()
    if (tag === '') throw this.unexpected(start, 'a value')
    const value = this.lenientValue()
    return tag === 'inst' || tag === 'uuid' ? value : { [`#${tag}`]: value }
  }

  private tag(): string {
    this.at++
    return this.token()
  }

  private meta(): void {
    this.at++
    this.skipValue()
  }

  private valueBehindMeta(): unknown {
    this.enter()
    this.meta()
    const value = this.value()
    this.depth--
    return value
  }

  private keyword(): string {
    const start = this.at++
    const name = this.token()
    if (name !== '' && name[0] !== ':') return name
    throw this.unexpected(start, 'a keyword')
  }

  /** Reads the text up to the next delimiter. */
  private token(ends = delimiter): string {
    const { bytes, at: from } = this
    let at = from
    while (ends[bytes[at]!] === 0) at++
    if (at >= this.end) throw INCOMPLETE_FORM
    this.at = at
    return this.names.of(bytes, from, at)
  }

  private word(): unknown {
    const start = this.at
    const word = this.token()
    const value = ednLiterals.get(word)
    if (value !== undefined) return value
    if (word !== '' && (this.lenient > 0 || isSymbol(word))) return word
    throw this.unexpected(start, 'a value')
  }

  private number(): number | string {
    const { bytes, at: start } = this
    const negative = bytes[start] === MINUS
    const from = negative ? start + 1 : start
    let at = from
    let number = 0
    while (digit[bytes[at]!] === 1) number = number * 10 + bytes[at++]! - 48
    const plain = at - from <= MAX_EXACT_DIGITS && (at - from === 1 || bytes[from] !== 48)
    if (plain && at > from && at < this.end && delimiter[bytes[at]!] === 1) {
      this.at = at
      return negative ? 0 - number : number
    }
    const found = parseNumber(this.token(numberDelimiter))
    if (found === undefined) throw this.unexpected(start, 'a number')
    return found
  }

  private string(): string {
    const { bytes, at: start } = this
    let escaped = false
    let at = start + 1
    for (let one = bytes[at]!; one !== QUOTE; one = bytes[++at]!)
      if (one < 32) {
        if (at >= this.end) throw INCOMPLETE_FORM
        if (one === NEWLINE) this.lines = true
      } else if (one === BACKSLASH) {
        escaped = true
        if (++at >= this.end) throw INCOMPLETE_FORM
      }
    if (at >= this.end) throw INCOMPLETE_FORM
    this.at = at + 1
    if (!escaped) return this.names.of(bytes, start + 1, at)
    return bytes
      .toString('utf8', start + 1, at)
      .replaceAll(/\\(?:u([\da-fA-F]{4})|([0-7]{1,3})|([\s\S]))/g, (all, code, octal, one) => {
        const known = stringEscapes.get(String(one))
        if (known !== undefined) return known
        if (one !== undefined) throw this.unexpected(start, `no escape such as ${all}`)
        return String.fromCharCode(code ? Number.parseInt(code, 16) : Number.parseInt(octal, 8))
      })
  }

  /** Reads the source of a regular expression. Backslashes are kept. */
  private pattern(): string {
    const from = ++this.at
    for (; this.bytes[this.at] !== QUOTE; this.at++) {
      if (this.bytes[this.at] === BACKSLASH) this.at++
      if (this.at >= this.end) throw INCOMPLETE_FORM
      if (this.bytes[this.at] === NEWLINE) this.lines = true
    }
    return this.source.text(from, this.at++)
  }

  private character(): string {
    const start = this.at
    // The byte after the backslash is part of the character, even if it is a bracket or a space.
    this.followingByte()
    this.at += 2
    this.token()
    const name = this.source.text(start + 1, this.at)
    const known = ednCharacterNames.get(name)
    if (known !== undefined) return known
    const code = /^(?:u([\da-fA-F]{4})|o([0-3]?[0-7]{1,2}))$/.exec(name)
    if (code !== null) return String.fromCharCode(Number.parseInt(code[1] ?? code[2]!, code[1] ? 16 : 8))
    if ([...name].length === 1) return name
    throw this.unexpected(start, 'a character')
  }

  /** An error that quotes the input from `place` to the current position. */
  private unexpected(place: number, expected: string): FormatError {
    const found = excerpt(this.source.text(place, Math.max(this.at, place + 1)))
    return this.source.error(place, `found ${found}: expected ${expected}`)
  }
}
