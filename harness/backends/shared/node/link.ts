/**
 * A connection from one node to another, opened on demand. A message that cannot be sent now is dropped, because
 * programs expect a lossy network. A connection that gets no acknowledgements is closed and later reopened, so that
 * traffic resumes within a second after a partition heals.
 */
import { connect, type Socket } from 'node:net'
import { monotonicMs } from '../../../base/clock.ts'
import type { Message } from '../../../plugin/program.ts'
import { encodeMessage } from './wire.ts'

/** How long to wait for an acknowledgement before closing the connection. */
const ACK_TIMEOUT_MS = 500
/** The wait before a reconnection, which doubles each time. */
const RETRY_MS = { from: 20, to: 320 }
/** New messages are dropped while more than this many bytes are waiting to be sent. */
const MAX_BACKLOG_BYTES = 4 * 1024 * 1024

export class Link {
  private socket: Socket | undefined
  /** The timeout that runs while a message is unacknowledged. */
  private ackTimer: NodeJS.Timeout | undefined
  private notBefore = 0
  private retryMs = RETRY_MS.from

  constructor(
    private readonly host: string,
    private readonly port: number,
  ) {}

  /** Sends a message, or drops it. */
  send(message: Message): void {
    if (this.socket === undefined && monotonicMs() < this.notBefore) return
    this.socket ??= this.open()
    if (this.socket.writableLength > MAX_BACKLOG_BYTES) return
    this.socket.write(encodeMessage(message))
    this.ackTimer ??= setTimeout(() => this.closeIfSilent(), ACK_TIMEOUT_MS)
  }

  close(): void {
    this.notBefore = Number.POSITIVE_INFINITY
    this.socket?.destroy()
  }

  private open(): Socket {
    const socket = connect({ host: this.host, port: this.port, noDelay: true })
    socket.on('data', () => {
      this.retryMs = RETRY_MS.from
      this.stopWaiting()
    })
    // Every error is followed by a `close` event, which handles it.
    socket.on('error', () => {})
    socket.on('close', () => {
      this.socket = undefined
      this.stopWaiting()
      this.notBefore = Math.max(this.notBefore, monotonicMs() + this.retryMs)
      this.retryMs = Math.min(2 * this.retryMs, RETRY_MS.to)
    })
    return socket
  }

  private stopWaiting(): void {
    clearTimeout(this.ackTimer)
    this.ackTimer = undefined
  }

  /**
   * Closes the connection if no acknowledgement has arrived. Pending I/O runs first, because an acknowledgement may
   * have arrived while this node was paused.
   */
  private closeIfSilent(): void {
    const { ackTimer, socket } = this
    setImmediate(() => {
      if (this.ackTimer === ackTimer) socket?.destroy()
    })
  }
}
