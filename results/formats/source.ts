/**
 * A buffer over a file that is read in chunks. It holds the unconsumed bytes and tracks the line number. A zero
 * sentinel always follows the last byte, so scanners need no bounds checks.
 */

import { isUtf8 } from 'node:buffer'
import { truncate } from '../../checkers/shared/format.ts'
import { createDecoder, NOT_UTF8 } from '../utf8.ts'
import { FormatError } from './format-error.ts'

/**
 * Reads up to `maxBytes` bytes into the buffer at `from`. Returns the number of bytes read, or 0 at the end of the
 * file.
 */
export type FillBuffer = (buffer: Buffer, from: number, maxBytes: number) => number

/** The size of the first chunk. It is small because most files are small; larger files are read in larger chunks. */
const FIRST_CHUNK_BYTES = 64 << 10
const CHUNK_BYTES = 4 << 20
/** Maximum buffer size. No event is this large, and an unclosed bracket must not exhaust the memory. */
const MAX_BUFFER_BYTES = 256 << 20

export class ByteSource {
  /** The bytes from `at` to `end` are not consumed yet. */
  bytes: Buffer
  at = 0
  end = 0
  /** The line number at offset `at`, counting from 1. */
  line = 1
  /** The offset at which the current line begins; negative if its beginning has left the buffer. */
  private lineStart = 0
  private filled = false
  private decoder: ReturnType<typeof createDecoder> | undefined

  /**
   * @param name the file name for error messages
   * @param size the initial buffer size, including one byte for the sentinel
   */
  constructor(
    readonly name: string,
    private readonly fill: FillBuffer,
    size = FIRST_CHUNK_BYTES,
  ) {
    this.bytes = Buffer.allocUnsafe(size)
    this.readMore()
    if (this.bytes[0] === 0xef && this.bytes[1] === 0xbb && this.bytes[2] === 0xbf) this.at = 3
  }

  /**
   * Reads another chunk; returns false at the end of the file. Discards the consumed bytes, which invalidates saved
   * offsets.
   */
  readMore(): boolean {
    if (this.at > 0) {
      this.bytes.copyWithin(0, this.at, this.end)
      this.end -= this.at
      this.lineStart -= this.at
      this.at = 0
    }
    // Grow the buffer if it is full. Also grow it if the file filled the first chunk, because the file is then probably
    // large.
    if (this.end + 1 >= this.bytes.length || (this.filled && this.bytes.length < CHUNK_BYTES)) this.grow()
    const maxBytes = this.bytes.length - this.end - 1
    const length = this.fill(this.bytes, this.end, maxBytes)
    this.filled = length === maxBytes
    this.end += length
    this.bytes[this.end] = 0
    this.validate(this.end - length)
    return length > 0
  }

  /**
   * Refuses bytes that are not UTF-8, from now on. The file may end inside a character, because its writer may have
   * been killed.
   * @throws FormatError
   */
  requireText(): void {
    this.decoder = createDecoder()
    this.validate(this.at)
  }

  /** Returns the rest of the file, for formats that cannot be parsed in chunks. */
  rest(): Buffer {
    while (this.readMore());
    return this.bytes.subarray(this.at, this.end)
  }

  /** Consumes the bytes before `to`, and counts their lines. */
  advance(to: number): void {
    for (;;) {
      const newline = this.bytes.indexOf(NEWLINE, this.at)
      if (newline < 0 || newline >= to) break
      this.newline(newline)
    }
    this.at = to
  }

  /** Consumes the bytes up to and including the newline at `offset`. */
  newline(offset: number): void {
    this.at = offset + 1
    this.lineStart = this.at
    this.line++
  }

  /** Quotes the text at an offset for an error message. */
  excerptAt(offset: number): string {
    if (offset >= this.end) return 'the end of the file'
    return JSON.stringify(truncate(this.text(offset, Math.min(this.end, offset + 80)), 40, 37))
  }

  text(from: number, to: number): string {
    return this.bytes.toString('utf8', from, to)
  }

  /** Builds an error with the line and column of an offset. The offset must not have been consumed yet. */
  error(offset: number, message: string): FormatError {
    this.advance(offset)
    return new FormatError(`${this.name}:${this.line}:${offset - this.lineStart + 1}: ${message}`, this.line)
  }

  private validate(from: number): void {
    try {
      this.decoder?.decode(this.bytes.subarray(from, this.end), { stream: true })
    } catch {
      // The decoder does not say where it has failed.
      for (;;) {
        const newline = this.bytes.indexOf(NEWLINE, this.at)
        if (newline < 0 || newline >= this.end || !isUtf8(this.bytes.subarray(this.at, newline))) break
        this.newline(newline)
      }
      throw new FormatError(`${this.name}:${this.line}: ${NOT_UTF8}`, this.line)
    }
  }

  private grow(): void {
    if (this.bytes.length >= MAX_BUFFER_BYTES)
      throw this.error(this.at, `nothing ends within ${MAX_BUFFER_BYTES >> 20} MiB: expected an event`)
    const larger = Buffer.allocUnsafe(Math.max(CHUNK_BYTES, this.bytes.length * 2))
    this.bytes.copy(larger, 0, 0, this.end)
    this.bytes = larger
  }
}

const NEWLINE = 10
