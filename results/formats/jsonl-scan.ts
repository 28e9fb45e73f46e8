/**
 * The fast path for JSON lines: parses one line's object straight from the bytes, with its fields in any order. It
 * gives up on white space, escapes, nested objects and fractions; the caller then falls back to `JSON.parse`.
 */
import type { OpType } from '../../checkers/core/history/history.ts'
import { keyNames } from '../../checkers/shared/key-names.ts'
import { EventDraft, MAX_DEPTH, MAX_EXACT_DIGITS, matchesAt, SCAN_FAILED, TextCache, toByte } from './scan.ts'

const NEWLINE = 10
const QUOTE = toByte('"')
const COMMA = toByte(',')
const COLON = toByte(':')
const MINUS = toByte('-')
const BACKSLASH = toByte('\\')
const OPEN_OBJECT = toByte('{')
const CLOSE_OBJECT = toByte('}')
const OPEN_ARRAY = toByte('[')
const CLOSE_ARRAY = toByte(']')

const word = (text: string): Uint8Array => new TextEncoder().encode(text)
const NULL = word('null')
const TRUE = word('true')
const FALSE = word('false')
const isType = (type: unknown): type is OpType =>
  type === 'invoke' || type === 'ok' || type === 'fail' || type === 'info'

export class JsonLineScanner extends EventDraft {
  /** The read position. After a successful scan, it is just past the line's newline. */
  at = 0
  private readonly names = new TextCache()
  private hasValue = false

  /** Scans the line at `from`. @returns whether it is a complete event that the fast path fully understood */
  scan(bytes: Buffer, from: number): boolean {
    this.clear()
    this.hasValue = false
    if (bytes[from] !== OPEN_OBJECT) return false
    this.at = from
    do {
      this.at++
      const name = bytes[this.at] === QUOTE ? this.string(bytes) : undefined
      if (name === undefined || bytes[this.at++] !== COLON || !this.field(name, bytes)) return false
    } while (bytes[this.at] === COMMA)
    if (bytes[this.at] !== CLOSE_OBJECT || bytes[this.at + 1] !== NEWLINE) return false
    this.at += 2
    return this.event !== undefined
  }

  /** Reads a field's value. Returns false for an unknown or duplicate field, or an unexpected value. */
  private field(name: string, bytes: Buffer): boolean {
    switch (name) {
      case 'index':
      case 'time': {
        const number = this[name] === undefined && bytes[this.at] !== MINUS ? this.integer(bytes) : undefined
        this[name] = number
        return number !== undefined
      }
      case 'type': {
        const type = this.type === undefined ? this.any(bytes, 0) : SCAN_FAILED
        this.type = isType(type) ? type : undefined
        return this.type !== undefined
      }
      case 'process': {
        const process = this.process === undefined ? this.any(bytes, 0) : SCAN_FAILED
        const number = typeof process === 'number' && process >= 0 && process < 2 ** 31
        if (!number && process !== 'nemesis') return false
        this.process = process as number | 'nemesis'
        return true
      }
      case 'value': {
        if (this.hasValue) return false
        this.hasValue = true
        const value = this.any(bytes, 0)
        this.value = value
        return value !== SCAN_FAILED
      }
      case 'key': {
        const key = this.key === undefined ? this.any(bytes, 0) : SCAN_FAILED
        if (typeof key !== 'string' && typeof key !== 'number') return false
        this.key = keyNames.of(key)
        return true
      }
      case 'f':
      case 'node':
      case 'servedBy':
      case 'error': {
        const text = this[name] === undefined ? this.any(bytes, 0) : SCAN_FAILED
        if (typeof text !== 'string' || (name === 'f' && text === '')) return false
        this[name] = text
        return true
      }
    }
    return false
  }

  /** Reads any value; UNKNOWN if the fast path cannot handle it. */
  private any(bytes: Buffer, depth: number): unknown {
    const first = bytes[this.at]
    if (first === QUOTE) return this.string(bytes) ?? SCAN_FAILED
    if (first === OPEN_ARRAY) return this.array(bytes, depth)
    if (this.passes(bytes, NULL)) return null
    if (this.passes(bytes, TRUE)) return true
    return this.passes(bytes, FALSE) ? false : (this.integer(bytes) ?? SCAN_FAILED)
  }

  private array(bytes: Buffer, depth: number): unknown {
    if (depth === MAX_DEPTH) return SCAN_FAILED
    const elements: unknown[] = []
    this.at++
    if (bytes[this.at] === CLOSE_ARRAY) {
      this.at++
      return elements
    }
    for (;;) {
      const element = this.any(bytes, depth + 1)
      if (element === SCAN_FAILED) return SCAN_FAILED
      elements.push(element)
      const behind = bytes[this.at++]
      if (behind === CLOSE_ARRAY) return elements
      if (behind !== COMMA) return SCAN_FAILED
    }
  }

  /** A string without escapes. */
  private string(bytes: Buffer): string | undefined {
    const from = this.at + 1
    let at = from
    for (let one = bytes[at]!; one !== QUOTE; one = bytes[++at]!) if (one < 32 || one === BACKSLASH) return undefined
    this.at = at + 1
    return this.names.of(bytes, from, at)
  }

  /** Reads an integer that is short enough to be exact. The caller rejects a fraction or an exponent after it. */
  private integer(bytes: Buffer): number | undefined {
    const negative = bytes[this.at] === MINUS
    const from = negative ? this.at + 1 : this.at
    let at = from
    let number = 0
    for (let digit = bytes[at]! - 48; digit >= 0 && digit <= 9; digit = bytes[++at]! - 48) number = number * 10 + digit
    const digits = at - from
    if (digits === 0 || digits > MAX_EXACT_DIGITS || (digits > 1 && bytes[from] === 48)) return undefined
    this.at = at
    return negative ? -number : number
  }

  private passes(bytes: Buffer, expected: Uint8Array): boolean {
    if (!matchesAt(bytes, this.at, expected)) return false
    this.at += expected.length
    return true
  }
}
