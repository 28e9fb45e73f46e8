/** HTTP/1, as in `POST /orders idempotency-key: 7 {"amount":5}` and `201 Created {"id":1}`. */
import { HTTPParser } from 'http-parser-js'
import type { Protocol } from './packet.ts'
import { toPrintableText } from './readable.ts'
import { createFrameReader } from './websocket.ts'

/** Headers that libraries add, and that say nothing about the application. */
const ROUTINE =
  /^(host|date|server|user-agent|connection|keep-alive|transfer-encoding|vary|etag|x-powered-by|(accept|content|sec|access-control)(-.*)?)$/i

/** What `onHeadersComplete` returns for a message that has no body, whatever its headers say. */
const SKIP_BODY = 1

const listHeaders = (flat: readonly string[]): readonly string[] =>
  flat.flatMap((name, at) => (at % 2 === 1 || ROUTINE.test(name) ? [] : `${name}: ${flat[at + 1]}`))

export const http: Protocol = {
  matches: (first) => /^[A-Z]{3,10} \S+ HTTP\/1\.[01]\r\n/.test(first.toString('latin1', 0, 8192)),
  open: (say) => {
    const methods: string[] = []
    let isWebSocket = false
    const [requests, answers] = [new HTTPParser('REQUEST'), new HTTPParser('RESPONSE')]
    requests[HTTPParser.kOnHeadersComplete] = ({ method, url, headers }) => {
      methods.push(HTTPParser.methods[method]!)
      say([methods.at(-1), url, ...listHeaders(headers)].join(' '))
    }
    answers[HTTPParser.kOnHeadersComplete] = ({ statusCode, statusMessage, headers }) => {
      say([statusCode, statusMessage, ...listHeaders(headers)].join(' '))
      isWebSocket = statusCode === 101 && headers.some((one) => /^websocket$/i.test(one))
      return statusCode >= 200 && methods.shift() === 'HEAD' ? SKIP_BODY : undefined
    }
    const toReader = (parser: typeof requests) => {
      parser[HTTPParser.kOnBody] = (chunk, start, length) => {
        // With a negative length, the parser would read the same bytes for ever.
        if (!Number.isInteger(length) || length < 0) throw new Error('expected a length')
        say(toPrintableText(chunk.subarray(start, start + length)))
      }
      const readFrames = createFrameReader(say)
      return (bytes: Buffer): void => {
        const parsed = isWebSocket ? 0 : parser.execute(bytes)
        if (isWebSocket && typeof parsed === 'number') readFrames(bytes.subarray(parsed))
        else if (parsed !== bytes.length) throw new Error('expected HTTP')
      }
    }
    return { request: toReader(requests), answer: toReader(answers) }
  },
}
