/**
 * Forwards a local port to one port of a node, for programs that cannot use the proxy.
 *
 * The kernel accepts a connection to the local port before the node is contacted, which would turn a refusal (a
 * definite failure) into a reset (an unknown outcome). So the local port is closed while the node refuses connections:
 * from just before schism kills the node, or else from the first refusal. In the second case, the first client sees a
 * reset. A client may therefore learn less than without the tunnel, but never anything false.
 */
import { randomInt } from 'node:crypto'
import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import type { Server, Socket } from 'node:net'
import { setTimeout as wait } from 'node:timers/promises'
import { EnvironmentError } from '../../../base/errors.ts'
import { succeeds } from '../../../base/promises.ts'
import type { Endpoint } from '../../../plugin/members.ts'
import { LOOPBACK, listenOnLoopback } from './loopback.ts'
import { type Multiplexer, resetSocket, type Stream, WINDOW_BYTES } from './multiplexer.ts'

/** The polling interval for a node that refuses connections, ms. */
const POLL_MS = 25
/**
 * If a node has not answered after this many ms, its link is assumed to be cut, and the connection attempt is
 * abandoned.
 */
const SILENCE_MS = 1000

/**
 * The range of local ports. It is below the ephemeral ranges, so no outgoing connection takes a port while we keep it
 * closed.
 */
const PORTS = { first: 20_000, end: 32_000 }

export class PortForward {
  private server: Server | undefined
  private polling: Promise<void> | undefined
  /** The number of callers that keep the port closed. */
  private holds = 0
  private isClosed = false
  /** The streams of clients that the node has not accepted yet. */
  private readonly unopened = new Set<Stream>()

  private constructor(
    private readonly multiplexer: Multiplexer,
    readonly target: Endpoint,
    private readonly lock: UdpSocket,
    readonly local: Endpoint,
  ) {}

  /** Returns once the local port mirrors the node: closed if the node refuses connections, and otherwise open. */
  static async start(multiplexer: Multiplexer, target: Endpoint): Promise<PortForward> {
    const lock = await reservePort()
    const local = { host: LOOPBACK, port: lock.address().port }
    const forward = new PortForward(multiplexer, target, lock, local)
    await forward.openUnlessRefused()
    forward.poll()
    return forward
  }

  /**
   * Closes the local port until the returned function is called. The port then reopens once the node accepts
   * connections.
   */
  hold(): () => void {
    this.holds++
    this.refuse()
    // Abort pending connections: their requests were meant for the old server process, and must not reach the restarted
    // one.
    for (const stream of this.unopened) stream.reset()
    return () => {
      this.holds--
    }
  }

  close(): void {
    this.isClosed = true
    this.server?.close()
    this.lock.close()
  }

  private refuse(): void {
    this.server?.close()
    this.server = undefined
    this.poll()
  }

  private poll(): void {
    const untilOpen = async (): Promise<void> => {
      do {
        await wait(POLL_MS, undefined, { ref: false })
        if (this.mayOpen) await this.openUnlessRefused()
      } while (this.server === undefined && !this.isClosed)
      this.polling = undefined
    }
    this.polling ??= untilOpen()
  }

  private get mayOpen(): boolean {
    return this.server === undefined && this.holds === 0 && !this.isClosed
  }

  private async openUnlessRefused(): Promise<void> {
    if ((await this.isRefused()) || !this.mayOpen) return
    const server = await listenOnLoopback(this.local.port, (socket) => this.accept(socket)).catch(() => {})
    if (this.mayOpen) this.server = server ?? undefined
    else server?.close()
  }

  private async isRefused(): Promise<boolean> {
    const stream = this.multiplexer.open(this.target)
    this.resetIfSilent(stream)
    const failure = await stream.opened
    if (failure === undefined) stream.end()
    return isRefusal(failure)
  }

  /** Gives up the attempt to open a stream, unless the node answers soon. */
  private resetIfSilent(stream: Stream): void {
    let isAnswered = false
    const giveUp = () => isAnswered || stream.reset()
    // Ping the relay before giving up, so that a slow tunnel is not mistaken for a silent node.
    const timer = setTimeout(() => this.multiplexer.ping().then(giveUp), SILENCE_MS)
    void stream.opened.then(() => {
      isAnswered = true
      clearTimeout(timer)
    })
  }

  /**
   * Connects a new client to the node. If the client leaves first, the attempt is aborted. Otherwise the relay would
   * keep trying for minutes, and could deliver the request much later.
   */
  private accept(socket: Socket): void {
    const stream = this.multiplexer.open(this.target)
    const unsent: Buffer[] = []
    const giveUp = (): void => stream.reset()
    // On 'end', give up only if the node stays silent: the client may have just half-closed, and still wait for the
    // reply.
    const giveUpSoon = (): void => this.resetIfSilent(stream)
    // Buffer the client's data while connecting, because a socket emits 'end' only if it is being read.
    const keep = (data: Buffer): void => {
      unsent.push(data)
      if (socket.bytesRead < WINDOW_BYTES) return
      socket.pause()
      giveUpSoon()
    }
    socket.on('data', keep).on('end', giveUpSoon).on('close', giveUp)
    this.unopened.add(stream)
    void stream.opened.then((failure) => {
      this.unopened.delete(stream)
      socket.off('data', keep).off('end', giveUpSoon).off('close', giveUp)
      if (failure === undefined) return stream.attach(socket, unsent.splice(0))
      // Close the port before the reset, because the client may retry at once.
      if (isRefusal(failure)) this.refuse()
      resetSocket(socket)
    })
  }
}

/** Whether the node refused a connection. ECONNABORTED does not count, because it means that we gave up. */
const isRefusal = (failure: string | undefined): boolean => failure !== undefined && failure !== 'ECONNABORTED'

/**
 * Finds a free TCP port, and takes the UDP port of the same number as a lock. Without it, another schism could take the
 * TCP port while it is closed, and our clients would talk to the wrong cluster.
 */
const reservePort = async (): Promise<UdpSocket> => {
  for (let tries = 0; tries < 100; tries++) {
    const port = randomInt(PORTS.first, PORTS.end)
    const lock = createSocket('udp4').bind(port, LOOPBACK).unref()
    const probe = once(lock, 'listening').then(async () => (await listenOnLoopback(port, () => {})).close())
    if (await succeeds(probe)) return lock
    lock.close()
  }
  throw new EnvironmentError(`found no free local port from ${PORTS.first} to ${PORTS.end}`)
}
