/**
 * A connection from one node to another, opened on demand. A message that cannot be sent now is dropped, because programs
 * expect a lossy network. A connection that gets no acknowledgements is closed and later reopened, so that traffic resumes
 * within a second after a partition heals.
 */
import { connect, type Socket } from 'node:net'
import { monotonicMs } from '../clock.ts'
import type { Message } from '../plugin/program.ts'
import { encode } from './wire.ts'

/** How long to wait for an acknowledgement before closing the connection. */
const PATIENCE_MS = 500
/** The wait before a reconnection, which doubles each time. */
const RETRY_MS = { from: 20, to: 320 }
/** New messages are dropped while more than this many bytes are waiting to be sent. */
const BACKLOG = 4 * 1024 * 1024

export class Link {
  private socket: Socket | undefined
  /** The timeout that runs while a message is unacknowledged. */
  private patience: NodeJS.Timeout | undefined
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
    if (this.socket.writableLength > BACKLOG) return
    this.socket.write(encode(message))
    this.patience ??= setTimeout(() => this.closeIfSilent(), PATIENCE_MS)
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
    clearTimeout(this.patience)
    this.patience = undefined
  }

  /** Lets pending I/O run first: if this node was paused, an acknowledgement may already be waiting in the socket. */
  private closeIfSilent(): void {
    const { patience, socket } = this
    setImmediate(() => {
      if (this.patience === patience) socket?.destroy()
    })
  }
}
