/**
 * A session with one ZooKeeper server. The official clients move a session to another server when the connection
 * breaks. This session ends instead, so no request is sent twice and a client stays on its server's side of a
 * partition. The pure JavaScript driver supports neither this behaviour nor `sync`, so this file implements the
 * protocol itself.
 */
import { connect, type Socket } from 'node:net'
import { type ClusterNode, DefiniteError } from '../../harness/index.ts'
import { CLIENT_PORT } from './nodes.ts'
import { FrameSplitter, JuteReader, JuteWriter, opcodes, PING_XID, WATCH_XID } from './protocol.ts'

/** The timeout for opening a session. It is long because creating a session is a write, which needs a majority. */
const OPEN_LIMIT_MS = 1000

/** How long the ensemble keeps a session without hearing from the client. */
const SESSION_MS = 10_000

/** An error response from ZooKeeper. */
export class ZooKeeperError extends Error {
  override readonly name = 'ZooKeeperError'
  constructor(readonly code: number) {
    super(`ZooKeeper error ${code}`)
  }
}

/** A request that awaits its response. */
interface Pending {
  readonly xid: number
  readonly resolve: (answer: JuteReader) => void
  readonly reject: (error: Error) => void
}

export class ZooKeeperSession {
  private readonly frames = new FrameSplitter()
  /** The unanswered requests, oldest first. ZooKeeper answers them in this order. */
  private readonly pending: Pending[] = []
  private xid = 0
  /** Called with the path of each watch notification, before the responses to later requests. */
  onChange: (path: string) => void = () => {}
  onAnswer: () => void = () => {}
  onClose: (error: Error) => void = () => {}
  private pings: NodeJS.Timeout | undefined
  private opened: Pick<Pending, 'resolve' | 'reject'> | undefined

  private constructor(private readonly socket: Socket) {
    socket.setNoDelay(true)
    socket.on('data', (chunk: Buffer) => this.receive(chunk))
    let reason = 'the connection closed'
    socket.on('error', (error) => {
      reason = error.message
    })
    socket.on('close', () => this.fail(new Error(reason)))
  }

  /** Opens a session with one server. @throws if the server grants no session in time */
  static async open(node: ClusterNode, sessionMs = SESSION_MS): Promise<ZooKeeperSession> {
    const session = new ZooKeeperSession(connect(node.endpoint(CLIENT_PORT)))
    const late = new Error(`no session in ${OPEN_LIMIT_MS} ms`)
    const timer = setTimeout(() => session.socket.destroy(late), OPEN_LIMIT_MS)
    try {
      await session.greet(sessionMs)
      return session
    } finally {
      clearTimeout(timer)
    }
  }

  /**
   * Sends one request. The server executes the requests of a session in order. @throws DefiniteError when the request
   * was not sent; ZooKeeperError when ZooKeeper refuses it; another error when the connection closes before the answer
   */
  call(operation: number, payload: (request: JuteWriter) => JuteWriter): Promise<JuteReader> {
    if (!this.socket.writable) return Promise.reject(new DefiniteError('not connected'))
    const xid = ++this.xid
    return new Promise((resolve, reject) => {
      this.pending.push({ xid, resolve, reject })
      this.socket.write(payload(new JuteWriter().int(xid).int(operation)).frame())
    })
  }

  /** Ends the session without waiting for an answer. While requests are unanswered, it only closes the connection. */
  close(): void {
    if (this.pending.length > 0 || this.opened !== undefined) {
      this.socket.destroy()
      return
    }
    if (this.socket.writable)
      this.socket.write(
        new JuteWriter()
          .int(++this.xid)
          .int(opcodes.closeSession)
          .frame(),
      )
    this.socket.destroySoon()
  }

  private async greet(sessionMs: number): Promise<void> {
    const answer = Promise.withResolvers<JuteReader>()
    this.opened = answer
    const connectRequest = new JuteWriter().int(0).long(0n).int(sessionMs).long(0n).bytes(Buffer.alloc(16))
    this.socket.write(connectRequest.bool(false).frame())
    const greeting = await answer.promise
    greeting.int()
    const timeoutMs = greeting.int()
    if (timeoutMs <= 0) {
      this.socket.destroy()
      throw new Error('ZooKeeper gave no session')
    }
    const ping = new JuteWriter().int(PING_XID).int(opcodes.ping).frame()
    this.pings = setInterval(() => this.socket.write(ping), timeoutMs / 3)
    this.pings.unref()
  }

  private receive(chunk: Buffer): void {
    for (const message of this.frames.take(chunk)) {
      if (this.opened === undefined) {
        this.settle(new JuteReader(message))
        continue
      }
      this.opened.resolve(new JuteReader(message))
      this.opened = undefined
    }
  }

  private settle(answer: JuteReader): void {
    const xid = answer.int()
    answer.long()
    const code = answer.int()
    if (xid === PING_XID) return
    if (xid === WATCH_XID) {
      // Skips the type of the change and the state of the session.
      answer.int()
      answer.int()
      this.onChange(answer.text())
      return
    }
    this.onAnswer()
    const call = this.pending.shift()
    if (call?.xid !== xid) {
      this.socket.destroy(new Error(`an answer to request ${xid} came out of turn`))
      call?.reject(new Error('the answers came out of turn'))
    } else if (code === 0) call.resolve(answer)
    else call.reject(new ZooKeeperError(code))
  }

  private fail(error: Error): void {
    clearInterval(this.pings)
    this.opened?.reject(error)
    for (const { reject } of this.pending.splice(0)) reject(error)
    this.onClose(error)
  }
}
