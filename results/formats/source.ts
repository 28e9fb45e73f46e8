/**
 * A buffer over a file that is read in chunks. It holds the unconsumed bytes and tracks the line number. A zero sentinel
 * always follows the last byte, so scanners need no bounds checks.
 */
import { FormatError } from './format-error.ts'

/** Reads up to `most` bytes into the buffer at `from`. Returns the number of bytes read, or 0 at the end of the file. */
export type Fill = (buffer: Buffer, from: number, most: number) => number

/** Most files are small, so the first chunk is too. Larger files are read in larger chunks. */
const FIRST = 64 << 10
const PIECE = 4 << 20
/** Maximum buffer size. No event is this large, and an unclosed bracket must not exhaust the memory. */
const LONGEST = 256 << 20

export class Source {
  /** The bytes from `at` to `end` are not consumed yet. */
  bytes: Buffer
  at = 0
  end = 0
  /** The line of `at`, from 1. */
  line = 1
  /** The offset at which that line begins; negative if its beginning has left the buffer. */
  private lineStart = 0
  private filled = false

  /**
   * @param name the file name for error messages
   * @param size the initial buffer size, including one byte for the sentinel
   */
  constructor(
    readonly name: string,
    private readonly fill: Fill,
    size = FIRST,
  ) {
    this.bytes = Buffer.allocUnsafe(size)
    this.readMore()
    if (this.bytes[0] === 0xef && this.bytes[1] === 0xbb && this.bytes[2] === 0xbf) this.at = 3
  }

  /** Reads another chunk; returns false at the end of the file. Discards the consumed bytes, which invalidates saved offsets. */
  readMore(): boolean {
    if (this.at > 0) {
      this.bytes.copyWithin(0, this.at, this.end)
      this.end -= this.at
      this.lineStart -= this.at
      this.at = 0
    }
    // A file that filled the first chunk is probably large.
    if (this.end + 1 >= this.bytes.length || (this.filled && this.bytes.length < PIECE)) this.grow()
    const most = this.bytes.length - this.end - 1
    const length = this.fill(this.bytes, this.end, most)
    this.filled = length === most
    this.end += length
    this.bytes[this.end] = 0
    return length > 0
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

  /** Consumes the bytes up to and including the newline at `place`. */
  newline(place: number): void {
    this.at = place + 1
    this.lineStart = this.at
    this.line++
  }

  /** Quotes the text at an offset for an error message. */
  excerptAt(place: number): string {
    if (place >= this.end) return 'the end of the file'
    const text = this.text(place, Math.min(this.end, place + 80))
    return JSON.stringify(text.length <= 40 ? text : `${text.slice(0, 37)}…`)
  }

  text(from: number, to: number): string {
    return this.bytes.toString('utf8', from, to)
  }

  /** An error with the line and column of an offset, which must not be consumed yet. */
  error(place: number, message: string): FormatError {
    this.advance(place)
    return new FormatError(`${this.name}:${this.line}:${place - this.lineStart + 1}: ${message}`)
  }

  private grow(): void {
    if (this.bytes.length >= LONGEST)
      throw this.error(this.at, `nothing ends within ${LONGEST >> 20} MiB: expected an event`)
    const larger = Buffer.allocUnsafe(Math.max(PIECE, this.bytes.length * 2))
    this.bytes.copy(larger, 0, 0, this.end)
    this.bytes = larger
  }
}

const NEWLINE = 10
