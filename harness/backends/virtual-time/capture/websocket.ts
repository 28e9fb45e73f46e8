/** The frames of a WebSocket (RFC 6455), which follow a handshake in HTTP. */
import { toPrintableText } from './readable.ts'

/** The opcodes that begin a message: text and binary. */
const DATA_FRAMES = [1, 2]
const CONTROL_FRAMES: Readonly<Record<number, string>> = { 8: 'close', 9: 'ping', 10: 'pong' }

/** These two lengths announce that the real length follows, in so many bytes. */
const LENGTH_BYTES: Readonly<Record<number, number>> = { 126: 2, 127: 8 }

/** Reads the header of the first frame, if the header is complete. The payload lies from `start` to `end`. */
const parseHeader = (bytes: Buffer) => {
  const [first = 0, second = 0] = bytes
  const keyAt = 2 + (LENGTH_BYTES[second & 0x7f] ?? 0)
  const start = keyAt + (second & 0x80 ? 4 : 0)
  if (bytes.length < start) return undefined
  const length = keyAt === 2 ? second & 0x7f : bytes.subarray(2, keyAt).reduce((sum, byte) => sum * 256 + byte, 0)
  const [isFirst, isCompressed] = [DATA_FRAMES.includes(first & 0x0f), (first & 0x40) !== 0]
  const label = isCompressed ? `${length} compressed bytes` : CONTROL_FRAMES[first & 0x0f]
  return { label, isFirst, isCompressed, key: bytes.subarray(keyAt, start), start, end: start + length }
}

/**
 * A client scrambles each frame with a random key. This changes the keys to zero, in place, so that the text and its
 * secrets can be found. It also sets compressed messages to zero, because their secrets cannot be found.
 * @param stream all bytes of one direction of a connection, in any protocol
 */
export const unscrambleFrames = (stream: Buffer): Buffer => {
  const handshake = /\r\nupgrade: *websocket\r\n(?:.+\r\n)*\r\n/i.exec(stream.toString('latin1', 0, 16_384))
  if (handshake === null) return stream
  let rest = stream.subarray(handshake.index + handshake[0].length)
  const isServer = stream.subarray(0, handshake.index).includes('HTTP/1.1 101')
  let isCompressed = false
  for (let frame = parseHeader(rest); frame && (isServer || frame.key.length > 0); frame = parseHeader(rest)) {
    const payload = rest.subarray(frame.start, frame.end)
    if (frame.isFirst) isCompressed = frame.isCompressed
    if (isCompressed) payload.fill(0)
    else if (!isServer) for (let at = 0; at < payload.length; at++) payload[at]! ^= frame.key[at % 4]!
    frame.key.fill(0)
    rest = rest.subarray(frame.end)
  }
  return stream
}

/** Returns a reader for the unscrambled frames of one direction. */
export const createFrameReader = (say: (text: string) => void): ((bytes: Buffer) => void) => {
  let rest = Buffer.alloc(0)
  let unread = 0
  let isReadable = true
  return (bytes) => {
    rest = Buffer.concat([rest, bytes])
    for (;;) {
      const payload = rest.subarray(0, unread)
      if (isReadable && payload.length > 0) say(toPrintableText(payload))
      unread -= payload.length
      rest = rest.subarray(payload.length)
      const frame = parseHeader(rest)
      if (frame === undefined) return
      if (frame.label !== undefined) say(frame.label)
      isReadable = frame.label === undefined
      unread = frame.end - frame.start
      rest = rest.subarray(frame.start)
    }
  }
}
