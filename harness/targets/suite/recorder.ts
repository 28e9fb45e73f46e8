/**
 * Publishes the ports of a deployment on the loopback, and records the HTTP that passes. Every byte is forwarded as it
 * is, so other protocols work too. The recording stays in memory, because it has secrets.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { brotliDecompressSync, unzipSync, zstdDecompressSync } from 'node:zlib'
import { HTTPParser } from 'http-parser-js'
import { codeOf } from '../../../checkers/core/js-values.ts'
import { tryOr } from '../../../checkers/core/try-or.ts'
import type { Endpoint } from '../../plugin/members.ts'
import { type Entry, type Exchange, toExchange } from '../har/read.ts'

/** A larger body is an upload or a download, from which no request takes an ID. */
const MAX_BODY_BYTES = 4 << 20
/** What `onHeadersComplete` returns for a message that has no body, whatever its headers say. */
const SKIP_BODY = 1
const TEXT_TYPES = /^$|json|html|xml|text\/(plain|csv)/

const DECODERS: Readonly<Record<string, (bytes: Buffer, options: { maxOutputLength: number }) => Buffer>> = {
  gzip: unzipSync,
  deflate: unzipSync,
  br: brotliDecompressSync,
  zstd: zstdDecompressSync,
}

type Head = Parameters<InstanceType<typeof HTTPParser>[typeof HTTPParser.kOnHeadersComplete]>[0]

interface Message {
  readonly head: Head
  readonly headers: Entry['request']['headers']
  readonly mimeType: string
  readonly text: string
}

/** @param chunks undefined if the body is too large */
const toMessage = (head: Head, chunks: readonly Buffer[] | undefined): Message => {
  const headers = head.headers.flatMap((name, at) => (at % 2 === 1 ? [] : { name, value: head.headers[at + 1]! }))
  const find = (wanted: string): string => headers.find(({ name }) => name.toLowerCase() === wanted)?.value ?? ''
  const decode = DECODERS[find('content-encoding')]
  const bytes = Buffer.concat(chunks ?? [Buffer.from('too large')])
  const text = tryOr('', () => `${decode?.(bytes, { maxOutputLength: MAX_BODY_BYTES }) ?? bytes}`)
  return { head, headers, mimeType: find('content-type'), text }
}

interface Listener {
  /** Returns whether a body may follow. */
  onHead(head: Head): boolean
  onMessage(message: Message): void
  onOtherProtocol(): void
}

const readMessages = (socket: Socket, type: 'REQUEST' | 'RESPONSE', listener: Listener): void => {
  const parser = new HTTPParser(type)
  let current: { head: Head; chunks: Buffer[]; size: number }
  let isHttp = true
  let isUpgraded = false
  parser[HTTPParser.kOnHeadersComplete] = (head) => {
    current = { head, chunks: [], size: 0 }
    isUpgraded = head.statusCode === 101
    // Some clients offer HTTP/2 with each request, and go on with HTTP/1.
    if (type === 'REQUEST' && !head.headers.some((one) => /^websocket$/i.test(one))) head.upgrade = false
    return listener.onHead(head) ? undefined : SKIP_BODY
  }
  parser[HTTPParser.kOnBody] = (chunk, start, length) => {
    // With a negative length, the parser would read the same bytes for ever.
    if (!Number.isInteger(length) || length < 0) throw new Error('expected a length')
    current.size += length
    if (current.size <= MAX_BODY_BYTES) current.chunks.push(chunk.subarray(start, start + length))
  }
  parser[HTTPParser.kOnMessageComplete] = () =>
    listener.onMessage(toMessage(current.head, current.size <= MAX_BODY_BYTES ? current.chunks : undefined))
  socket.on('data', (bytes: Buffer) => {
    if (!isHttp) return
    // The parser would wait for the end of a line that a binary protocol never sends.
    const mayBeHttp = current !== undefined || /^[A-Z]/.test(bytes.toString('latin1', 0, 1))
    isHttp = mayBeHttp && tryOr(undefined, () => parser.execute(bytes)) === bytes.length && !isUpgraded
    if (!isHttp) listener.onOtherProtocol()
  })
  // The end of the connection may be the end of a body.
  socket.on('end', () => isHttp && tryOr(undefined, () => parser.finish()))
}

export interface ServicePort {
  readonly service: string
  readonly port: number
}

export class SuiteRecorder implements Disposable {
  /** The ports, such as `db:5432`, at which the suite has spoken something else than plain HTTP/1. */
  readonly unrecorded = new Set<string>()
  /** In the order of the requests. */
  private readonly entries: (Pick<Entry, 'request'> & Partial<Entry>)[] = []
  private readonly servers: Server[] = []
  private readonly sockets = new Set<Socket>()
  private readonly endpoints = new Map<string, Endpoint>()

  /** Returns the port. Connections are dropped until `route` is called. @param hostPort 0 for any free one */
  async listen(hostPort: number, to: ServicePort): Promise<number> {
    const open = async (host: string, port: number): Promise<number> => {
      const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => this.forward(socket, to))
      await once(server.listen(port, host), 'listening')
      this.servers.push(server)
      return (server.address() as AddressInfo).port
    }
    const port = await open('127.0.0.1', hostPort)
    // "localhost" may mean this address, which some machines lack.
    await open('::1', port).catch((error: unknown) => {
      if (hostPort !== 0 && codeOf(error) === 'EADDRINUSE') throw error
    })
    return port
  }

  route({ service, port }: ServicePort, endpoint: Endpoint): void {
    this.endpoints.set(`${service}:${port}`, endpoint)
  }

  /** The requests that have got an answer. Their URLs have the names of the services. */
  listExchanges(): readonly Exchange[] {
    const latest = new Map<string, Entry['response']['content']>()
    return this.entries.flatMap(({ request, response }) => {
      if (response === undefined || !URL.canParse(request.url)) return []
      if (request.method === 'GET' && response.status === 200) latest.set(request.url, response.content)
      // The client had the answer in its cache.
      const cached = response.status === 304 && latest.get(request.url)
      return toExchange({ request, response: cached ? { ...response, status: 200, content: cached } : response })
    })
  }

  [Symbol.dispose](): void {
    for (const server of this.servers) server.close()
    for (const socket of this.sockets) socket.destroy()
  }

  private forward(client: Socket, { service, port }: ServicePort): void {
    const name = `${service}:${port}`
    const endpoint = this.endpoints.get(name)
    if (endpoint === undefined) return void client.destroy()
    const server = connect({ ...endpoint, allowHalfOpen: true, noDelay: true })
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      this.sockets.add(from)
      from.on('error', () => to.destroy()).on('close', () => this.sockets.delete(from))
      from.pipe(to)
    }
    const waiting: (typeof this.entries)[number][] = []
    const onOtherProtocol = (): void => void this.unrecorded.add(name)
    let last: (typeof waiting)[number]
    readMessages(client, 'REQUEST', {
      onOtherProtocol,
      // A server may answer before the body has ended.
      onHead: ({ method, url }) => {
        last = { request: { method: HTTPParser.methods[method]!, url: `http://${name}${url}`, headers: [] } }
        waiting.push(last)
        if (url.startsWith('/')) this.entries.push(last)
        return true
      },
      onMessage: ({ headers, mimeType, text }) =>
        Object.assign(last.request, { headers, postData: { mimeType, text, params: [] } }),
    })
    readMessages(server, 'RESPONSE', {
      onOtherProtocol,
      onHead: ({ statusCode }) =>
        statusCode >= 200 && ![204, 304].includes(statusCode) && waiting[0]?.request.method !== 'HEAD',
      onMessage: ({ head: { statusCode: status }, headers, mimeType, text }) => {
        const entry = status >= 200 && waiting.shift()
        const content = { mimeType, text: TEXT_TYPES.test(mimeType) ? text : '', encoding: '' }
        if (entry) entry.response = { status, headers, content }
      },
    })
  }
}
