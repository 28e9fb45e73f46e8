/**
 * The local end of the tunnel: a proxy on the loopback interface, which connects only to the cluster's own addresses.
 * It answers when the node has answered, so a client learns of a refusal before it sends anything. It speaks two
 * protocols:
 *
 * - SOCKS5 (RFC 1928) without authentication, for drivers in other languages.
 * - For `redirect.ts`: the line `HOST PORT`, which is answered with `OK` or a code such as `ECONNREFUSED`. The client
 *   then connects to the data port, and sends a line with the port that it has connected from. So the data connection
 *   has no handshake, and Node can run its own TLS and HTTP/2 on it.
 */
import { EventEmitter, once } from 'node:events'
import { isIP, type Socket, SocketAddress } from 'node:net'
import type { Endpoint } from '../../../plugin/members.ts'
import { listenOnLoopback, readPort } from './loopback.ts'
import { type Multiplexer, resetSocket, type Stream } from './multiplexer.ts'

interface ProxyContext {
  readonly multiplexer: Multiplexer
  readonly listAddresses: () => readonly string[]
}

export interface TunnelProxy {
  readonly proxyPort: number
  readonly dataPort: number
  close(): void
}

const SOCKS = 5

/** How long to wait for a data connection to be paired with its control connection, ms. */
const PAIRING_MS = 60_000

export const startProxy = async (context: ProxyContext): Promise<TunnelProxy> => {
  const unclaimed = new UnclaimedSockets()
  const serve = async (socket: Socket): Promise<void> => {
    const first = await take(socket, 1)
    socket.unshift(first)
    await (first[0] === SOCKS ? serveSocks(socket, context) : serveNode(socket, context, unclaimed))
  }
  const proxy = await listenOnLoopback(0, (socket) => void serve(socket).catch(() => socket.destroy()))
  const data = await listenOnLoopback(0, (socket) => unclaimed.add(socket))
  return {
    proxyPort: readPort(proxy),
    dataPort: readPort(data),
    close: () => {
      proxy.close()
      data.close()
    },
  }
}

/** Holds connections to the data port until their control connection claims them by source port. */
class UnclaimedSockets {
  private readonly sockets = new Map<string, Socket>()
  private readonly arrivals = new EventEmitter().setMaxListeners(0)

  add(socket: Socket): void {
    const port = String(socket.remotePort)
    this.sockets.set(port, socket)
    socket.setTimeout(PAIRING_MS, () => socket.destroy())
    socket.on('close', () => this.sockets.get(port) === socket && this.sockets.delete(port))
    this.arrivals.emit(port)
  }

  /** Waits for the data connection from this source port. @throws if it does not arrive within `PAIRING_MS` */
  async claim(port: string): Promise<Socket> {
    if (!this.sockets.has(port)) await once(this.arrivals, port, { signal: AbortSignal.timeout(PAIRING_MS) })
    const socket = this.sockets.get(port)!
    this.sockets.delete(port)
    return socket.setTimeout(0)
  }
}

const serveNode = async (control: Socket, context: ProxyContext, unclaimed: UnclaimedSockets) => {
  const [host = '', port] = (await takeLine(control)).split(' ')
  const stream = await open(control, { host, port: Number(port) }, context)
  if (typeof stream === 'string') return void control.end(stream).resume()
  try {
    control.write('OK')
    stream.attach(await unclaimed.claim(await takeLine(control)))
    // Close the control connection with a reset. Sockets in TIME_WAIT could use up the 16,000 ephemeral ports of macOS.
    resetSocket(control)
  } catch (error) {
    stream.reset()
    throw error
  }
}

/** Opens a stream to a node, and aborts the attempt if the client leaves. @returns the stream, or an error code */
const open = async (
  client: Socket,
  target: Endpoint,
  { multiplexer, listAddresses }: ProxyContext,
): Promise<Stream | string> => {
  const { host, port } = target
  const isPort = Number.isInteger(port) && port >= 0 && port < 2 ** 16
  if (!isPort || !listAddresses().includes(host)) return 'EACCES'
  const stream = multiplexer.open(target)
  const giveUp = (): void => stream.reset()
  client.on('end', giveUp).on('close', giveUp)
  // Without a read, the socket would not emit 'end'.
  client.read(0)
  const failure = await stream.opened
  client.off('end', giveUp).off('close', giveUp)
  return failure ?? stream
}

const socksReplies: Readonly<Record<string, number>> = {
  EACCES: 2,
  ENETUNREACH: 3,
  EHOSTUNREACH: 4,
  ECONNREFUSED: 5,
  ETIMEDOUT: 6,
  ENOTSUP: 7,
}

const serveSocks = async (socket: Socket, context: ProxyContext): Promise<void> => {
  const [, methods] = await take(socket, 2)
  await take(socket, methods!)
  socket.write(Buffer.of(SOCKS, 0))
  const [, command, , addressType] = await take(socket, 4)
  const host = await takeHost(socket, addressType!)
  const port = (await take(socket, 2)).readUInt16BE()
  const stream = command === 1 ? await open(socket, { host, port }, context) : 'ENOTSUP'
  const code = typeof stream === 'string' ? (socksReplies[stream] ?? 1) : 0
  socket.write(Buffer.of(SOCKS, code, 0, 1, 0, 0, 0, 0, 0, 0))
  if (typeof stream === 'string') socket.end().resume()
  else stream.attach(socket)
}

/**
 * Reads the host of a SOCKS5 request. IPv6 addresses are normalized, even if the client sends them as a domain name.
 */
const takeHost = async (socket: Socket, addressType: number): Promise<string> => {
  if (addressType === 1) return (await take(socket, 4)).join('.')
  const text =
    addressType === 4
      ? (await take(socket, 16)).toString('hex').replaceAll(/(.{4})(?=.)/g, '$1:')
      : (await take(socket, (await take(socket, 1))[0]!)).toString()
  return isIP(text) === 6 ? new SocketAddress({ address: text, family: 'ipv6' }).address : text
}

const takeLine = async (socket: Socket): Promise<string> => {
  let line = ''
  while (!line.endsWith('\n') && line.length < 64) line += await take(socket, 1)
  return line.trim()
}

/** Reads exactly `count` bytes. @throws if the connection ends first */
const take = (socket: Socket, count: number): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    const read = (): void => {
      const bytes: Buffer | null = socket.read(count)
      if (bytes === null && !socket.readableEnded && !socket.destroyed) return
      socket.off('readable', read).off('end', read).off('close', read)
      if (bytes?.length === count) resolve(bytes)
      else reject(new Error('the connection ended within the handshake'))
    }
    socket.on('readable', read).on('end', read).on('close', read)
    read()
  })
