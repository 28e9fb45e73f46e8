/** Decompresses the bodies of HTTP and the messages of gRPC, within limits. */

import { brotliDecompressSync, inflateRawSync, unzipSync, type ZlibOptions } from 'node:zlib'
import { codeOf } from '../../../../checkers/core/js-values.ts'
import type { Output } from './packet.ts'
import { toPrintableText } from './readable.ts'

/** A few bytes can stand for gigabytes. */
const MAX_OUTPUT = 2 ** 22

/** Some servers leave out the header of zlib, whose first byte ends with 8. */
const inflate = (bytes: Buffer, options: ZlibOptions): Buffer =>
  ((bytes[0]! & 0x0f) === 8 ? unzipSync : inflateRawSync)(bytes, options)

const DECOMPRESSORS = new Map<string, typeof inflate>([
  ['gzip', unzipSync],
  ['x-gzip', unzipSync],
  ['deflate', inflate],
  ['br', brotliDecompressSync],
])

export const isCompressed = (encoding: string): boolean => !/^(identity)?$/i.test(encoding)

/** Returns undefined if the encoding is unknown, or if the bytes are damaged, incomplete or expand too much. */
export const decompress = (bytes: Buffer, encoding: string, { expand }: Output): Buffer | undefined => {
  if (!expand(0)) return undefined
  try {
    const plain = DECOMPRESSORS.get(encoding.toLowerCase())?.(bytes, { maxOutputLength: MAX_OUTPUT })
    expand(plain?.length ?? 0)
    return plain
  } catch (error) {
    expand(codeOf(error) === 'ERR_BUFFER_TOO_LARGE' ? MAX_OUTPUT : bytes.length)
    return undefined
  }
}

/** Collects a compressed body. It is read as a whole, because a secret may lie across two parts. */
export class CompressedBody {
  private parts: Buffer[] = []

  constructor(
    private readonly encoding: string,
    private readonly output: Output,
  ) {}

  add(part: Buffer): void {
    this.parts.push(part)
  }

  /** Returns the masked text. @param isComplete if false, a body that cannot be read yet gives no text */
  read(isComplete = true): string {
    if (!isComplete && !this.output.expand(0)) return ''
    const bytes = Buffer.concat(this.parts)
    const plain = bytes.length === 0 ? bytes : decompress(bytes, this.encoding, this.output)
    if (plain === undefined) return isComplete ? `${bytes.length} compressed bytes` : ''
    this.parts = []
    return toPrintableText(this.output.mask(plain))
  }
}
