/**
 * TLS for clients that know nothing of it. Each endpoint of a node gets a port on the loopback interface, which passes
 * connections on over TLS. The server's certificate is always verified.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, isIP, type Socket } from 'node:net'
import { setTimeout as wait } from 'node:timers/promises'
import { connect as connectTls, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import { codeOf } from '../../../checkers/core/js-values.ts'
import { messageOf, UsageError } from '../../base/errors.ts'
import { succeeds } from '../../base/promises.ts'
import type { Endpoint } from '../../plugin/members.ts'
import type { TlsSettings } from '../backend.ts'

const LOOPBACK = '127.0.0.1'
const RETRY_MS = 50
/** PostgreSQL's SSLRequest. The server answers with the letter S if TLS may begin. */
const SSL_REQUEST = Buffer.from('0000000804d2162f', 'hex')

export class TlsGates {
  private readonly gates = new Map<string, Endpoint>()
  private readonly closed = new AbortController()
  private readonly sockets = new Set<Socket>()
  private readonly context: SecureContext
  /** Why the last handshake has failed. Clients see only a broken connection. */
  private failure: Error | undefined

  constructor(private readonly settings: TlsSettings) {
    this.context = createSecureContext(settings)
  }

  async open(endpoints: readonly Endpoint[]): Promise<this> {
    for (const to of endpoints) this.gates.set(`${to.host}:${to.port}`, await this.openGate(to))
    return this
  }

  /** Where clients connect in order to reach an endpoint. */
  find({ host, port }: Endpoint): Endpoint {
    const gate = this.gates.get(`${host}:${port}`)
    if (gate === undefined)
      throw new UsageError(`--tls: name the port ${port} by itself in --ports, not only in a range`)
    return gate
  }

  /** Runs a check of readiness, and blames TLS if a handshake has failed meanwhile. */
  async explain(check: () => Promise<void>): Promise<void> {
    this.failure = undefined
    await check().catch((error: unknown) => Promise.reject(this.failure ?? error))
  }

  close(): void {
    this.closed.abort()
    for (const socket of this.sockets) socket.destroy()
  }

  /** While the node refuses connections, so does its gate. Clients then know that their calls had no effect. */
  private async openGate(to: Endpoint): Promise<Endpoint> {
    const { signal } = this.closed
    const server = createServer({ noDelay: true, pauseOnConnect: true }, (client) => {
      this.carry(this.track(client), to).catch((error: unknown) => {
        client.resetAndDestroy()
        if (codeOf(error) === 'ECONNREFUSED' && server.listening) void reopen()
      })
    })
    const listen = (port: number) => once(server.listen(port, LOOPBACK), 'listening')
    const reopen = async (): Promise<void> => {
      server.close()
      while (await succeeds(wait(RETRY_MS, 0, { signal }))) {
        const trial = this.track(connect(to))
        const isOpen = await succeeds(once(trial, 'connect', { signal }))
        trial.destroy()
        if (isOpen && !signal.aborted && (await succeeds(listen(port)))) return
      }
    }
    await listen(0)
    const { port } = server.address() as AddressInfo
    signal.addEventListener('abort', () => server.close())
    return { host: LOOPBACK, port }
  }

  private async carry(client: Socket, to: Endpoint): Promise<void> {
    const plain = this.track(connect({ ...to, noDelay: true }))
    client.on('close', () => plain.destroySoon())
    await once(plain, 'connect')
    let secure: TLSSocket | undefined
    const blame = (error: unknown): void => {
      const message = `TLS with ${to.host}:${to.port}: ${(error as { reason?: string }).reason ?? messageOf(error)}`
      // A server that is starting may break a handshake, but it does not get another certificate.
      this.failure = secure?.authorizationError
        ? new UsageError(`${message}; check --tls-ca and the host's name`)
        : new Error(message)
    }
    try {
      if (this.settings.asksAsPostgres) await askPostgres(plain)
      const name = isIP(to.host) ? {} : { servername: to.host }
      secure = this.track(
        connectTls({ socket: plain, host: to.host, ...name, secureContext: this.context, rejectUnauthorized: true }),
      )
      await once(secure, 'secureConnect')
    } catch (error) {
      blame(error)
      throw error
    }
    // With TLS 1.3, a server refuses a client's certificate only after the handshake.
    secure.on('error', (error) => {
      blame(error)
      client.destroy()
    })
    client.pipe(secure).pipe(client)
  }

  private track<S extends Socket>(socket: S): S {
    this.sockets.add(socket)
    socket.on('error', () => {}).on('close', () => this.sockets.delete(socket))
    return socket
  }
}

const askPostgres = async (socket: Socket): Promise<void> => {
  socket.write(SSL_REQUEST)
  await once(socket, 'readable')
  if (String(socket.read()) !== 'S') throw new Error('the server offers no TLS')
}
