/**
 * HTTP/2 without TLS (RFC 9113), as in `POST /orders {"amount":5}` and `201 {"id":1}`, or with gRPC
 * `etcdserverpb.KV/Put {1: "k", 2: "v"}` and `{1: {3: 7}} grpc-status: OK`.
 *
 * A secret cannot be masked within compressed headers, so the file for Wireshark gets frames that are encoded again.
 */
import { createRequire } from 'node:module'
import querystring from 'node:querystring'
import { CompressedBody, isCompressed } from './compression.ts'
import { createGrpcReader, describeStatus } from './grpc.ts'
import { findHeader, type Header, listHeaders } from './headers.ts'
import { createSplitter, type Output, type Protocol } from './packet.ts'
import { toPrintableText } from './readable.ts'

interface Coder<From, To> {
  create(options: { table: { maxSize: number } }): { write(from: From): void; execute(): void; read(): To | null }
}

/** The package has no types. */
const hpack: { decompressor: Coder<Buffer, Header>; compressor: Coder<readonly Header[], Buffer> } = createRequire(
  import.meta.url,
)('hpack.js')

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
const HEADER_SIZE = 9
const FRAME = { data: 0, headers: 1, reset: 3, settings: 4, push: 5, goAway: 7, windowUpdate: 8, continuation: 9 }
const FLAG = { endStream: 1, endHeaders: 4, padded: 8, priority: 0x20 }
const CANCEL = 8
/** The size of a message's headers, with and without compression, and of the table of earlier headers. */
const MAX_HEADERS = 2 ** 17

interface Body {
  add(part: Buffer): void
  /** Returns the text that has waited for the end. */
  read?(): string
}

/** The frames of one side of a connection. */
class Direction {
  private readonly decompressor = hpack.decompressor.create({ table: { maxSize: MAX_HEADERS } })
  private readonly compressor = hpack.compressor.create({ table: { maxSize: 0 } })
  private readonly bodies = new Map<number, Body>()
  /** Headers that may continue in further frames. `promised` is the stream that a server pushes, or empty. */
  private block: { flags: number; promised: Buffer; size: number } | undefined

  /** @param paths of the requests that wait for their answers, by stream */
  constructor(
    private readonly output: Output,
    private readonly paths: Map<number, string>,
  ) {}

  readonly read = createSplitter(
    HEADER_SIZE,
    (header) => header.readUIntBE(0, 3),
    (header, payload) => this.readFrame(header[3]!, header[4]!, header.readUInt32BE(5) & 0x7fffffff, payload),
  )

  private readFrame(type: number, flags: number, id: number, payload: Buffer): void {
    const content = flags & FLAG.padded ? payload.subarray(1, Math.max(0, payload.length - payload[0]!)) : payload
    if (type === FRAME.data) {
      this.bodies.get(id)?.add(content)
      if (flags & FLAG.endStream) this.end(id)
      if (flags & FLAG.endStream) this.store(type, FLAG.endStream, id)
    } else if (type === FRAME.headers || type === FRAME.push) {
      const start = type === FRAME.push ? 4 : flags & FLAG.priority ? 5 : 0
      this.block = { flags, promised: content.subarray(0, type === FRAME.push ? start : 0), size: 0 }
      this.readBlock(flags, id, content.subarray(start))
    } else if (type === FRAME.continuation) this.readBlock(flags, id, payload)
    else if (type <= FRAME.windowUpdate) {
      if (type === FRAME.reset) this.reset(id, payload.readUInt32BE())
      if (type === FRAME.goAway) this.output.say('disconnects')
      this.store(type, flags, id, this.output.mask(payload))
    }
  }

  private readBlock(flags: number, id: number, part: Buffer): void {
    const { block, output } = this
    if (block === undefined || block.size + part.length > MAX_HEADERS) throw new Error('expected headers')
    block.size += part.length
    this.decompressor.write(part)
    if (!(flags & FLAG.endHeaders)) return
    this.block = undefined
    const headers = this.decodeHeaders()
    this.compressor.write(headers)
    const [type, isLast] = [block.promised.length > 0 ? FRAME.push : FRAME.headers, block.flags & FLAG.endStream]
    this.store(type, FLAG.endHeaders | isLast, id, block.promised, this.compressor.read() ?? Buffer.alloc(0))
    if (type === FRAME.push) return
    const text = this.readHead(id, headers)
    if (isLast) this.end(id)
    output.say(toPrintableText(Buffer.from(text, 'latin1')), id, !isLast)
  }

  private decodeHeaders(): readonly Header[] {
    this.decompressor.execute()
    const headers: Header[] = []
    let size = 0
    for (let header = this.decompressor.read(); header !== null; header = this.decompressor.read()) {
      const { name, value } = header
      const plain = name === 'grpc-message' ? Buffer.from(querystring.unescape(value)).toString('latin1') : value
      // The masks find a header by its form in HTTP/1.
      const line = Buffer.from(`\n${name}: ${plain}\r`, 'latin1')
      size += line.length
      if (size > MAX_HEADERS || !this.output.expand(line.length)) throw new Error('expected fewer headers')
      // gRPC sends binary values in base64, which hides their secrets from the masks.
      const masked = name.endsWith('-bin')
        ? ''
        : this.output.mask(line).toString('latin1', name.length + 3, line.length - 1)
      headers.push({ name, value: masked })
    }
    return headers
  }

  /** Prepares for the body, and returns the text of a request's or an answer's headers, or of trailers. */
  private readHead(id: number, headers: readonly Header[]): string {
    const find = (name: string): string => findHeader(headers, name)
    const [method, path, status] = [find(':method'), find(':path'), find(':status')]
    const isGrpc = /^application\/grpc($|[+;])/.test(find('content-type'))
    if (method) this.paths.set(id, path)
    if (method || status)
      this.bodies.set(id, this.openBody(id, isGrpc, find(isGrpc ? 'grpc-encoding' : 'content-encoding')))
    if (Number(status) >= 200) this.paths.delete(id)
    // gRPC always uses POST, and answers with 200 even if the call fails.
    const start = isGrpc ? [path.slice(1), status === '200' ? '' : status] : [method, path, status]
    return [...start, ...describeStatus(headers), ...listHeaders(headers)].join(' ')
  }

  private openBody(id: number, isGrpc: boolean, encoding: string): Body {
    const { output } = this
    const show = (text: string, masked: Buffer): void => {
      output.say(text, id)
      this.store(FRAME.data, 0, id, masked)
    }
    if (isGrpc) return { add: createGrpcReader(this.paths.get(id) ?? '', encoding, output, show) }
    if (isCompressed(encoding)) return new CompressedBody(encoding, output)
    return { add: (part) => show(toPrintableText(output.mask(part)), part) }
  }

  private end(id: number): void {
    this.output.say(this.bodies.get(id)?.read?.() ?? '', id)
    this.bodies.delete(id)
  }

  private reset(id: number, code: number): void {
    this.end(id)
    if (code !== 0) this.output.say(code === CANCEL ? 'cancels' : `resets the stream with error ${code}`, id)
  }

  private store(type: number, flags: number, id: number, ...parts: readonly Buffer[]): void {
    const [header, payload] = [Buffer.of(0, 0, 0, type, flags, 0, 0, 0, 0), Buffer.concat(parts)]
    header.writeUIntBE(payload.length, 0, 3)
    header.writeUInt32BE(id, 5)
    this.output.store(header, payload)
  }
}

export const http2: Protocol = {
  matches: (first) => first.subarray(0, PREFACE.length).equals(PREFACE),
  matchesGreeting: (first) =>
    first.length >= HEADER_SIZE &&
    first.readUInt16BE() === 0 &&
    first[2]! % 6 === 0 &&
    first[3] === FRAME.settings &&
    first.readUIntBE(4, 5) === 0,
  open: (output) => {
    const paths = new Map<number, string>()
    const [requests, answers] = [new Direction(output, paths), new Direction(output, paths)]
    let preface = PREFACE
    output.store()
    return {
      request: (_, raw) => {
        const start = preface.subarray(0, raw.length)
        if (!start.equals(raw.subarray(0, start.length))) throw new Error('expected the preface of HTTP/2')
        preface = preface.subarray(start.length)
        output.store(start)
        requests.read(raw.subarray(start.length))
      },
      answer: (_, raw) => answers.read(raw),
    }
  },
}
