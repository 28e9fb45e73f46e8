/**
 * The messages of gRPC, as in `{1: "price", 2: {1: 20}}`. Without a schema, a field has only its number, and its type
 * is a guess: https://protobuf.dev/programming-guides/encoding/
 */

import { isUtf8 } from 'node:buffer'
import { Status } from '@grpc/grpc-js/build/src/constants.js'
import protobuf from 'protobufjs/minimal.js'
import { SECRET_FIELD } from '../../../base/secret-rule.ts'
import { MASK } from '../../../base/secrets.ts'
import { decompress } from './compression.ts'
import { findHeader, type Header } from './headers.ts'
import { createSplitter, type Output } from './packet.ts'
import { shorten, toPrintableText } from './readable.ts'

const MAX = { value: 200, depth: 8, message: 2 ** 20 }
const PREFIX_SIZE = 5

/** The fields of these methods have no names that would give their secrets away. */
const SECRET_METHOD = /(authenticate|login|signin|password|secret|credential|token|useradd)\w*$/i
/** In an entry of a map or of a key-value store, the value follows its key. */
const SECRET_KEY = new RegExp(`${SECRET_FIELD}"$`, 'i')

type Value = string | Buffer

/** A double of an everyday size is more likely than an integer with the same bits. */
const readFixed = (bytes: Buffer): string => {
  const isLong = bytes.length === 8
  const float = isLong ? bytes.readDoubleLE() : Number(bytes.readFloatLE().toPrecision(7))
  if (Math.abs(float) > 1e-9 && Math.abs(float) < 1e15) return String(float)
  return String(isLong ? bytes.readBigUInt64LE() : bytes.readUInt32LE())
}

/** Returns undefined if the bytes are not a message. Each buffer is a view of them. */
const parseFields = (bytes: Buffer): readonly (readonly [number, Value])[] | undefined => {
  const reader = protobuf.Reader.create(bytes)
  const take = (size: number): Buffer => bytes.subarray(reader.pos, reader.skip(size).pos)
  const byWireType: Readonly<Record<number, () => Value>> = {
    0: () => String(reader.int64()),
    1: () => readFixed(take(8)),
    2: () => take(reader.uint32()),
    5: () => readFixed(take(4)),
  }
  const fields: (readonly [number, Value])[] = []
  try {
    while (reader.pos < reader.len) {
      const tag = reader.uint32()
      const read = byWireType[tag & 7]
      if (read === undefined || tag < 8) return undefined
      fields.push([tag >>> 3, read()])
    }
    return fields
  } catch {
    return undefined
  }
}

const isText = (bytes: Buffer): boolean => isUtf8(bytes) && !/\p{Cc}/u.test(bytes.toString())

/** Also masks the bytes, in place. O(bytes × depth). */
const describeValue = (bytes: Buffer, output: Output, depth = 0): string => {
  const fields = depth > MAX.depth || (depth > 0 && isText(bytes)) ? undefined : parseFields(bytes)
  if (fields === undefined) {
    const text = toPrintableText(output.maskUnknown(bytes), '')
    return text === '' && bytes.length > 0 ? `${bytes.length} bytes` : `"${shorten(text, MAX.value)}"`
  }
  let isSecret = false
  const texts = fields.map(([number, value]) => {
    if (typeof value === 'string') return `${number}: ${value}`
    if (isSecret) output.hide(value)
    if (isSecret) value.fill('*')
    const text = isSecret ? MASK : describeValue(value, output, depth + 1)
    isSecret = number === 1 && SECRET_KEY.test(text)
    return `${number}: ${text}`
  })
  return `{${texts.join(', ')}}`
}

/**
 * Returns a reader for the messages of one direction of a call.
 * @param onMessage gets the text of each message, and its masked bytes without compression
 */
export const createGrpcReader = (
  path: string,
  encoding: string,
  output: Output,
  onMessage: (text: string, masked: Buffer) => void,
): ((bytes: Buffer) => void) =>
  createSplitter(
    PREFIX_SIZE,
    (prefix) => prefix.readUInt32BE(1),
    ([isCompressed], body) => {
      const message = isCompressed ? decompress(body, encoding, output) : body
      if (message === undefined) return onMessage(`${body.length} compressed bytes`, Buffer.alloc(0))
      if (message.length > MAX.message || SECRET_METHOD.test(path))
        return onMessage(`${message.length} bytes`, Buffer.alloc(0))
      const text = describeValue(message, output)
      const prefix = Buffer.alloc(PREFIX_SIZE)
      prefix.writeUInt32BE(message.length, 1)
      onMessage(text, Buffer.concat([prefix, output.mask(message)]))
    },
  )

/** Returns the status of a call, as in `grpc-status: NOT_FOUND no such key`, if these headers have it. */
export const describeStatus = (headers: readonly Header[]): readonly string[] => {
  const code = findHeader(headers, 'grpc-status')
  if (code === '') return []
  return [`grpc-status: ${Status[Number(code)] ?? code}`, code === '0' ? '' : findHeader(headers, 'grpc-message')]
}
