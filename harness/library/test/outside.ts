/** Answers for the outside hosts of a test. Their names lead to the clients' process. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { createServer as createTcpServer, type Socket } from 'node:net'
import { Duplex, Transform } from 'node:stream'
import { text as readText } from 'node:stream/consumers'
import { tryOr } from '../../../checkers/core/try-or.ts'
import { createCertificates } from '../../base/certificates.ts'
import { BrokenClient, messageOf } from '../../base/errors.ts'
import { describeErrorLocation, GUEST_PROGRAM } from '../../base/source-places.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import { REFUSAL_MARKS } from '../../plugin/capabilities/requests.ts'
import type { OutsideHost, ReceivedRequest } from './types.ts'

const parseBody = (text: string, type = ''): unknown => {
  if (type.includes('urlencoded')) return Object.fromEntries(new URLSearchParams(text))
  return tryOr(text, () => JSON.parse(text || 'null'))
}

/** Takes the marks of the fault `request:error` out of the bytes that arrive. */
const withoutRefusals = (socket: Socket, onRefusal: (status: number) => void): Duplex => {
  const readable = new Transform({
    transform(chunk: Buffer, _, done) {
      const status = ([429, 503] as const).find((one) => chunk.includes(REFUSAL_MARKS[one]))
      if (status === undefined) return done(null, chunk)
      onRefusal(status)
      const rest = chunk.toString('latin1').replaceAll(REFUSAL_MARKS[status], '')
      done(null, Buffer.from(rest, 'latin1'))
    },
  })
  // Node takes a pair of its own streams, but its types know only pairs of web streams.
  return Duplex.from({ readable: socket.pipe(readable), writable: socket } as never)
}

export class OutsideHosts {
  private readonly received: ReadonlyMap<string, ReceivedRequest[]>
  /** The status that a fault has chosen for the request on a connection. */
  private readonly refusals = new WeakMap<Socket, number>()
  private mistake: BrokenClient | undefined

  constructor(private readonly hosts: Readonly<Record<string, OutsideHost>>) {
    this.received = new Map(Object.keys(hosts).map((host) => [host, []]))
    // A service may call out while it starts, so this cannot wait for the first client.
    if (this.received.size > 0 && process.argv[1] === GUEST_PROGRAM) void this.listen()
  }

  listReceived(host: string): ReceivedRequest[] {
    const found = this.received.get(host)
    if (found) return [...found]
    throw new BrokenClient(`"${host}" is no outside host${formatDidYouMean(host, Object.keys(this.hosts))}`)
  }

  /** The application must not be blamed for what it does after an error of the test. */
  throwMistake(): void {
    if (this.mistake) throw this.mistake
  }

  private async listen(): Promise<void> {
    const handle = (request: IncomingMessage, response: ServerResponse): void =>
      void this.answer(request, response).catch(() => response.destroy())
    // A server that closes an idle connection may cut a request off, and that would be a fault which no plan has.
    const options = { keepAliveTimeout: 0, requestTimeout: 0, headersTimeout: 0 }
    const server = createServer(options, handle).listen(80, '0.0.0.0')
    const { key, cert } = createCertificates(Object.keys(this.hosts))
    const { createSecureContext, TLSSocket } = await import('node:tls')
    // Later versions send tickets at any time, which a fault would take for the answer.
    const secureContext = createSecureContext({ key, cert, maxVersion: 'TLSv1.2' })
    createTcpServer({ noDelay: true }, (socket) => {
      const bytes = withoutRefusals(socket, (status) => this.refusals.set(secure, status))
      const secure: Socket = new TLSSocket(bytes, { isServer: true, secureContext, ALPNProtocols: ['http/1.1'] })
      server.emit('connection', secure)
    }).listen(443, '0.0.0.0')
  }

  private async answer(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = '', url: path = '', headers } = incoming
    const host = new URL(`http://${headers.host}`).hostname
    const body = parseBody(await readText(incoming), headers['content-type'])
    const refusal = this.refusals.get(incoming.socket)
    if (refusal)
      return void response.writeHead(refusal, { 'retry-after': '1', 'content-length': 0, connection: 'close' }).end()
    // Headers carry keys and counts of retries. So a read gets them only if it asks for them.
    const request = Object.defineProperty({ method, path, body }, 'headers', { value: headers }) as ReceivedRequest
    this.received.get(host)!.push(request)
    try {
      const result = await this.hosts[host]!(request)
      const answer = result instanceof Response ? result : Response.json(result ?? {})
      const bytes = Buffer.from(await answer.arrayBuffer())
      response.writeHead(answer.status, { ...Object.fromEntries(answer.headers), 'content-length': bytes.length })
      response.end(bytes)
    } catch (error) {
      this.mistake ??= new BrokenClient(`outside "${host}": ${messageOf(error)}${describeErrorLocation(error)}`)
      throw error
    }
  }
}
