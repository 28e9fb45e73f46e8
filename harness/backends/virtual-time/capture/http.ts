/** HTTP/1, as in `POST /orders idempotency-key: 7 {"amount":5}` and `201 Created {"id":1}`. */
import { HTTPParser } from 'http-parser-js'
import { CompressedBody, isCompressed } from './compression.ts'
import { findHeader, type Header, listHeaders } from './headers.ts'
import { http2 } from './http2.ts'
import type { Output, Protocol } from './packet.ts'
import { toPrintableText } from './readable.ts'
import { createFrameReader } from './websocket.ts'

/** What `onHeadersComplete` returns for a message that has no body, whatever its headers say. */
const SKIP_BODY = 1

type Parser = InstanceType<typeof HTTPParser>
type Head = Parameters<Parser[typeof HTTPParser.kOnHeadersComplete]>[0]

const toHeaders = (flat: readonly string[]): readonly Header[] =>
  flat.flatMap((name, at) => (at % 2 === 1 ? [] : { name, value: flat[at + 1]! }))

/**
 * Returns a function that reads the messages of one direction, and returns the number of bytes that were HTTP.
 * @param onHead returns whether a body may follow
 */
const createMessageReader = (
  parser: Parser,
  output: Output,
  onHead: (head: Head, headers: readonly Header[]) => boolean,
) => {
  let current: { readonly bytes: Buffer; readonly raw: Buffer }
  let compressed: CompressedBody | undefined
  let endsWithConnection = false
  parser[HTTPParser.kOnHeadersComplete] = (head) => {
    const headers = toHeaders(head.headers)
    const encoding = findHeader(headers, 'content-encoding')
    compressed = isCompressed(encoding) ? new CompressedBody(encoding, output) : undefined
    endsWithConnection = !findHeader(headers, 'content-length') && !findHeader(headers, 'transfer-encoding')
    return onHead(head, headers) ? undefined : SKIP_BODY
  }
  parser[HTTPParser.kOnBody] = (chunk, start, length) => {
    // With a negative length, the parser would read the same bytes for ever.
    if (!Number.isInteger(length) || length < 0) throw new Error('expected a length')
    const part = chunk.subarray(start, start + length)
    if (compressed === undefined) return output.say(toPrintableText(part))
    output.erase(part)
    const at = part.byteOffset - current.bytes.byteOffset
    compressed.add(current.raw.subarray(at, at + length))
    // The capture does not show the end of a connection.
    if (endsWithConnection) output.say(compressed.read(false))
  }
  parser[HTTPParser.kOnMessageComplete] = () => output.say(compressed?.read() ?? '')
  return (bytes: Buffer, raw: Buffer): number => {
    current = { bytes, raw }
    const parsed = parser.execute(bytes)
    if (typeof parsed !== 'number') throw parsed
    return parsed
  }
}

export const http: Protocol = {
  matches: (first) => /^[A-Z]{3,10} \S+ HTTP\/1\.[01]\r\n/.test(first.toString('latin1', 0, 8192)),
  open: (output) => {
    const { say } = output
    const methods: string[] = []
    let upgrade = ''
    let upgraded: ReturnType<Protocol['open']> | undefined
    const readMessages = {
      request: createMessageReader(new HTTPParser('REQUEST'), output, ({ method, url }, headers) => {
        methods.push(HTTPParser.methods[method]!)
        say([methods.at(-1), url, ...listHeaders(headers)].join(' '))
        return true
      }),
      answer: createMessageReader(new HTTPParser('RESPONSE'), output, ({ statusCode, statusMessage }, headers) => {
        say([statusCode, statusMessage, ...listHeaders(headers)].join(' '))
        if (statusCode === 101) upgrade = findHeader(headers, 'upgrade').toLowerCase()
        if (upgrade === 'websocket') upgraded = { request: createFrameReader(say), answer: createFrameReader(say) }
        // The answer to the request that asked for HTTP/2 comes on stream 1.
        if (upgrade === 'h2c')
          upgraded = http2.open({ ...output, say: (text, id, isHead) => say(text, id === 1 ? 0 : id, isHead) })
        return statusCode < 200 || methods.shift() !== 'HEAD'
      }),
    }
    const toReader = (way: keyof typeof readMessages) => (bytes: Buffer, raw: Buffer) => {
      const parsed = upgraded ? 0 : readMessages[way](bytes, raw)
      if (upgrade === 'h2c') output.store(bytes.subarray(0, parsed))
      if (upgraded) upgraded[way](bytes.subarray(parsed), raw.subarray(parsed))
      else if (parsed !== bytes.length) throw new Error('expected HTTP')
    }
    return { request: toReader('request'), answer: toReader('answer') }
  },
}
