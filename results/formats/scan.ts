/**
 * Shared parts of the fast byte scanners: a reusable event, a string cache and byte helpers. A scanner parses only the
 * input that it is sure about and leaves the rest to a slower reader, so it never reports an error itself.
 */
import type { EventInput, Key, OpType, Process } from '../../checkers/core/history/history.ts'

/** A mutable event that is filled field by field and reused for the next one. */
export class EventDraft {
  index: number | undefined
  time: number | undefined
  type: OpType | undefined
  process: Process | undefined
  f: string | undefined
  key: Key | undefined
  value: unknown
  node: string | undefined
  servedBy: string | undefined
  error: string | undefined

  clear(): void {
    this.index = undefined
    this.time = undefined
    this.type = undefined
    this.process = undefined
    this.f = undefined
    this.key = undefined
    this.value = null
    this.node = undefined
    this.servedBy = undefined
    this.error = undefined
  }

  /** The event, or undefined if a required field is missing. */
  get event(): EventInput | undefined {
    const isComplete = this.type !== undefined && this.process !== undefined && this.f !== undefined
    return isComplete ? (this as unknown as EventInput) : undefined
  }
}

/** Returned by a scanner that gives up. */
export const SCAN_FAILED: unique symbol = Symbol('unknown')

/** Scanners give up on values that are nested more deeply than this. */
export const MAX_DEPTH = 16

/** An integer with at most this many digits is always exact as a double. */
export const MAX_EXACT_DIGITS = 15

export const toByte = (character: string): number => character.charCodeAt(0)

/** Whether `word` occurs in `bytes` at offset `at`. */
export const matchesAt = (bytes: Buffer, at: number, word: Uint8Array): boolean => {
  for (let place = 0; place < word.length; place++) if (bytes[at + place] !== word[place]) return false
  return true
}

/**
 * A direct-mapped cache of short strings. A history repeats a few names many times, so this saves decoding them again.
 */
export class TextCache {
  private readonly bytes: (Uint8Array | undefined)[] = new Array<undefined>(SLOTS)
  private readonly texts: string[] = new Array<string>(SLOTS).fill('')

  of(bytes: Buffer, from: number, to: number): string {
    const length = to - from
    if (length > MAX_CACHED_BYTES) return bytes.toString('utf8', from, to)
    let hash = length
    for (let at = from; at < to; at++) hash = (Math.imul(hash, 31) + bytes[at]!) | 0
    const slot = (hash ^ (hash >>> 8)) & (SLOTS - 1)
    const known = this.bytes[slot]
    if (known !== undefined && known.length === length && matchesAt(bytes, from, known)) return this.texts[slot]!
    this.bytes[slot] = Uint8Array.prototype.slice.call(bytes, from, to)
    this.texts[slot] = bytes.toString('utf8', from, to)
    return this.texts[slot]
  }
}

const SLOTS = 1024
const MAX_CACHED_BYTES = 24
