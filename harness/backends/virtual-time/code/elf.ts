/**
 * Reads the sections of an executable for Linux on x86-64 or arm64. The file is untrusted, so every reader may throw a
 * RangeError.
 */
import { readSync } from 'node:fs'
import { inflateSync, zstdDecompressSync } from 'node:zlib'
import { tryOr } from '../../../../checkers/core/try-or.ts'

export type Processor = 'x86-64' | 'arm64'

export interface Section {
  readonly address: number
  readonly bytes: Buffer
}

export interface CodeFunction {
  readonly name: string
  readonly start: number
  readonly size: number
}

/** The code from `address` up to the next row belongs to this line. */
export interface LineRow {
  readonly address: number
  readonly file: string
  readonly line: number
}

/** The functions of a program, without those of its language's library. */
export interface FunctionList {
  readonly functions: readonly CodeFunction[]
  /**
   * Returns the rows of a function by address, without those of inlined library code. Empty if the program has no
   * lines.
   */
  listLines(of: CodeFunction): readonly LineRow[]
}

/** A larger section counts as missing, bytes. */
const MAX_SECTION = 2 ** 28
const HEADER_SIZE = 64
const PROCESSORS: Readonly<Record<number, Processor>> = { 62: 'x86-64', 183: 'arm64' }
const NO_BITS = 8
const EXECUTABLE = 4
const COMPRESSED = 0x800
/** The type in the header of a compressed section. The only other one is zlib. */
const ZSTD = 2
const COMPRESSION_HEADER_SIZE = 24

export const readWord = (bytes: Buffer, at: number): number => Number(bytes.readBigUInt64LE(at))

export const readString = (bytes: Buffer, at: number): string => bytes.toString('utf8', at, bytes.indexOf(0, at))

export class Elf {
  readonly processor: Processor
  readonly entry: number
  private readonly headers = new Map<string, Buffer>()

  /** @throws RangeError if the file is no such executable */
  constructor(private readonly fd: number) {
    const header = this.read(0, HEADER_SIZE)
    const processor = PROCESSORS[header.readUInt16LE(18)]
    if (header.toString('latin1', 0, 5) !== '\x7fELF\x02' || processor === undefined)
      throw new RangeError('not a program for x86-64 or arm64')
    this.processor = processor
    this.entry = readWord(header, 24)
    const table = this.read(readWord(header, 40), HEADER_SIZE * header.readUInt16LE(60))
    const names = this.readContent(table.subarray(HEADER_SIZE * header.readUInt16LE(62)))
    for (let at = 0; at < table.length; at += HEADER_SIZE)
      this.headers.set(readString(names, table.readUInt32LE(at)), table.subarray(at))
  }

  has(name: string): boolean {
    return this.headers.has(name)
  }

  /** A missing section is empty. */
  readSection(name: string): Section {
    const header = this.headers.get(name)
    if (header === undefined) return { address: 0, bytes: Buffer.alloc(0) }
    return { address: readWord(header, 16), bytes: this.readContent(header) }
  }

  /** Converts a position in the file to the address that symbols use. @throws RangeError if it is not in code */
  toAddress(position: number): number {
    for (const header of this.headers.values()) {
      const distance = position - readWord(header, 24)
      if (header.readUInt32LE(8) & EXECUTABLE && distance >= 0 && distance < readWord(header, 32))
        return readWord(header, 16) + distance
    }
    throw new RangeError('a position is outside the code')
  }

  private readContent(header: Buffer): Buffer {
    const size = readWord(header, 32)
    if (header.readUInt32LE(4) === NO_BITS || size > MAX_SECTION) return Buffer.alloc(0)
    const bytes = this.read(readWord(header, 24), size)
    if ((header.readUInt32LE(8) & COMPRESSED) === 0) return bytes
    const decompress = bytes.length >= 4 && bytes.readUInt32LE(0) === ZSTD ? zstdDecompressSync : inflateSync
    // Only debugging information is compressed, and schism can do without it.
    return tryOr(Buffer.alloc(0), () =>
      decompress(bytes.subarray(COMPRESSION_HEADER_SIZE), { maxOutputLength: MAX_SECTION }),
    )
  }

  private read(position: number, size: number): Buffer {
    if (!Number.isSafeInteger(position)) throw new RangeError('a section is outside the file')
    const bytes = Buffer.alloc(size)
    return bytes.subarray(0, readSync(this.fd, bytes, 0, size, position))
  }
}

/** Reads the numbers and strings of a table, one after the other. */
export class Cursor {
  constructor(
    readonly bytes: Buffer,
    public at = 0,
  ) {}

  /** An unsigned integer of this many bytes. */
  fixed(size: number): number {
    this.at += size
    return size === 8 ? readWord(this.bytes, this.at - 8) : this.bytes.readUIntLE(this.at - size, size)
  }

  /** An integer in LEB128, which has seven bits in each byte. */
  unsigned(): number {
    for (let value = 0, factor = 1; ; factor *= 128) {
      const byte = this.bytes.readUInt8(this.at++)
      value += (byte & 127) * factor
      if (byte < 128) return value
    }
  }

  signed(): number {
    const start = this.at
    const value = this.unsigned()
    return this.bytes[this.at - 1]! & 64 ? value - 128 ** (this.at - start) : value
  }

  string(): string {
    const end = this.bytes.indexOf(0, this.at)
    if (end === -1) throw new RangeError('a string has no end')
    const text = this.bytes.toString('utf8', this.at, end)
    this.at = end + 1
    return text
  }
}
