/** Opens one connection to an engine, and finds out whether the engine answers and can run schism's containers. */
import { connect, isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import { describeEndpoint, UnexpectedResponse } from './advice.ts'
import { type Endpoint, NoEngineError, type TcpEndpoint } from './endpoint.ts'
import { SshFailure, SshStream } from './ssh.ts'

export interface Connection extends Duplex {
  /** The newest API version of the engine. It is set by a ping. */
  api?: string | undefined
  ref(): this
  unref(): this
  setTimeout(ms: number, onIdle: () => void): this
}

/**
 * The connect timeout. Docker Desktop takes up to 10 s to wake its VM. For SSH, we let `ssh` time out first (30 s),
 * because its message is better.
 */
const deadlineMs = ({ kind }: Endpoint): number => (kind === 'ssh' ? 45_000 : 20_000)

/** The oldest API version that schism supports: that of Docker 20.10 and Podman 4. */
const OLDEST_API = '1.41'
/** The newest one that schism was tested with: that of Docker 28.5. */
const NEWEST_API = '1.51'

const isOlder = (api: string, other: string): boolean => api.localeCompare(other, 'en', { numeric: true }) < 0

/** The version that requests name, so that a new release of the engine does not change its answers. */
export const chooseApi = ({ api = OLDEST_API }: Connection): string => (isOlder(api, NEWEST_API) ? api : NEWEST_API)

const openStream = (endpoint: Endpoint): Connection => {
  if (endpoint.kind === 'socket') return connect(endpoint.path)
  if (endpoint.kind === 'ssh') return new SshStream(endpoint)
  // Client requests use these connections, so Nagle's algorithm is off. Keep-alive probes detect a dead host.
  return openTcp(endpoint).setNoDelay(true).setKeepAlive(true, 10_000)
}

const openTcp = ({ host, port, tls }: TcpEndpoint) => {
  if (tls === undefined) return connect({ host, port })
  const { ca, cert, key, verify } = tls
  const name = isIP(host) ? {} : { servername: host }
  return connectTls({ host, port, ...name, ca, cert, key, rejectUnauthorized: verify })
}

/** Gives a stream a limited time to become ready, and destroys it if it does not. */
const awaitReady = (
  endpoint: Endpoint,
  watch: (stream: Connection, settle: (error?: Error) => void) => void,
): Promise<Connection> =>
  new Promise((resolve, reject) => {
    const stream = openStream(endpoint)
    const ms = deadlineMs(endpoint)
    const timer = setTimeout(() => settle(new Error(`no answer within ${ms / 1000} s`)), ms)
    const onClose = (): void => settle(new Error('the connection was closed without an answer'))
    const settle = (error?: Error): void => {
      clearTimeout(timer)
      stream.off('close', onClose)
      if (error === undefined) resolve(stream.off('error', settle))
      else {
        stream.destroy()
        reject(error)
      }
    }
    stream.on('error', settle).on('close', onClose)
    watch(stream, settle)
  })

/** Connects to an engine that has already answered a ping. */
export const dial = (endpoint: Endpoint): Promise<Connection> => {
  // Over SSH, ping anyway: a response is the only sign that the login has succeeded.
  if (endpoint.kind === 'ssh') return dialAndPing(endpoint)
  const event = endpoint.kind === 'tcp' && endpoint.tls ? 'secureConnect' : 'connect'
  return awaitReady(endpoint, (stream, settle) => stream.once(event, () => settle()))
}

const LOGIN_RETRIES = 4

/** Connects and pings the engine. @throws NoEngineError if the engine is unsuitable, or else the connection's error */
export const dialAndPing = async (endpoint: Endpoint): Promise<Connection> => {
  for (let retries = 0; ; retries++)
    try {
      return await ping(endpoint)
    } catch (error) {
      // Retry with backoff if a busy sshd has dropped the connection before the login.
      const isDropped = error instanceof SshFailure && error.message.includes('kex_exchange_identification')
      if (!isDropped || retries === LOGIN_RETRIES) throw error
      await delay(250 * 2 ** retries)
    }
}

const ping = (endpoint: Endpoint): Promise<Connection> =>
  awaitReady(endpoint, (stream, settle) => {
    let head = ''
    const onData = (chunk: Buffer): void => {
      head += chunk.toString('latin1')
      const mayBeHttp = 'HTTP/'.startsWith(head.slice(0, 5)) && head.length < 16_384
      if (mayBeHttp && !head.includes('\r\n\r\n')) return
      stream.off('data', onData)
      stream.api = /^api-version: *(\S+)/im.exec(head)?.[1]
      settle(findObjection(endpoint, head, stream.api))
    }
    stream.on('data', onData).write('HEAD /_ping HTTP/1.1\r\nHost: localhost\r\n\r\n')
  })

const findObjection = (endpoint: Endpoint, head: string, api: string | undefined): Error | undefined => {
  const status = /^HTTP\/1\.\d (\d+)/.exec(head)?.[1]
  if (api !== undefined && isOlder(api, OLDEST_API))
    return new NoEngineError(
      `the engine at ${describeEndpoint(endpoint)} has API version ${api}, but schism needs ${OLDEST_API}: ` +
        'upgrade to Docker 20.10, Podman 4, or later',
    )
  if (/^ostype: *windows/im.test(head))
    return new NoEngineError(
      `the engine at ${describeEndpoint(endpoint)} runs Windows containers, but schism needs Linux containers: ` +
        'choose "Switch to Linux containers" in the menu of Docker Desktop',
    )
  if (status === '200') return undefined
  return new UnexpectedResponse(head.split(/\r?\n/)[0]!, status === undefined ? undefined : Number(status))
}
