/**
 * Carries many TCP connections over one byte stream, to the relay (`relay.pl`). A connection behaves as a direct one:
 * it counts as open only when the node has accepted it, and each direction ends, or is reset, when its sender says so.
 *
 * A frame is a letter, the number of a stream (4 bytes), the length of its body (4 bytes), and the body:
 *
 * | letter | meaning                                       | body                        |
 * | O      | open a connection                             | `HOST PORT`                 |
 * | C      | it is open                                    |                             |
 * | D      | data                                          | the bytes                   |
 * | A      | acknowledges bytes; the sender may send more  | the number                  |
 * | E      | the sender has no more data                   |                             |
 * | R      | reset, or could not be opened                 | a code, e.g. `ECONNREFUSED` |
 * | U      | send a UDP packet                             | `HOST PORT`                 |
 * | P      | ping, which the relay returns                 |                             |
 *
 * Each stream has a flow-control window, like an SSH channel (RFC 4254, 5.2). So a node that is cut off or paused holds
 * up only its own connections, and memory is bounded.
 */
import type { Socket } from 'node:net'
import type { Endpoint } from '../../../plugin/members.ts'

/** How many unacknowledged bytes a stream may have in flight in each direction. */
export const WINDOW_BYTES = 2 ** 20

const HEADER_BYTES = 9

type Send = (letter: string, body?: Buffer | string) => void

/** A connection to a node. It has no local socket until `attach` is called. */
export class Stream {
  private readonly opening = Promise.withResolvers<string | undefined>()
  /** Resolves with undefined once the node accepts the connection, or with an error code such as `ECONNREFUSED`. */
  readonly opened: Promise<string | undefined> = this.opening.promise
  private socket: Socket | undefined
  /** Frames that arrived before `attach`. */
  private early: (readonly [letter: string, body: Buffer])[] = []
  private credit = WINDOW_BYTES
  private passed = 0
  private isOver = false

  constructor(
    private readonly send: Send,
    private readonly forget: () => void,
  ) {}

  /**
   * Joins an open stream with a local socket, which must allow half-open connections.
   * @param unsent what was already read from the socket
   */
  attach(socket: Socket, unsent: readonly Buffer[] = []): void {
    if (socket.destroyed) {
      this.reset()
      return
    }
    this.socket = socket
    const pass = (data: Buffer): void => {
      if (this.isOver) return
      this.send('D', data)
      this.credit -= data.length
      if (this.credit <= 0) socket.pause()
    }
    socket.on('data', pass).resume()
    for (const data of unsent) pass(data)
    if (socket.readableEnded) this.send('E')
    else socket.on('end', () => this.send('E'))
    socket.on('error', () => this.reset()).on('close', this.forget)
    for (const [letter, body] of this.early.splice(0)) this.receive(letter, body)
  }

  /** Closes a stream that has no socket, as a client that sends nothing would. */
  end(): void {
    this.send('E')
    this.forget()
  }

  /** Aborts the connection, or the attempt to open it. */
  reset(): void {
    if (!this.isOver) this.send('R')
    this.receive('R', Buffer.from('ECONNABORTED'))
  }

  receive(letter: string, body: Buffer): void {
    const { socket } = this
    if (letter === 'C') this.opening.resolve(undefined)
    if (letter === 'R') {
      this.isOver = true
      this.opening.resolve(body.toString())
      this.forget()
    }
    if (socket === undefined) this.early.push([letter, body])
    else if (letter === 'D') socket.write(body, () => this.acknowledge(body.length))
    else if (letter === 'E') socket.end()
    else if (letter === 'R') resetSocket(socket)
    else if (letter === 'A') {
      this.credit += Number(body.toString())
      if (this.credit > 0) socket.resume()
    }
  }

  private acknowledge(bytes: number): void {
    this.passed += bytes
    if (this.passed < WINDOW_BYTES / 4) return
    this.send('A', String(this.passed))
    this.passed = 0
  }
}

/**
 * Aborts a socket with a TCP reset. Node cannot reset a socket that we have already ended, so that one is flushed and
 * then closed; otherwise a truncated reply would look complete. It keeps reading meanwhile, in case its client is
 * blocked in a write.
 */
export const resetSocket = (socket: Socket): void => {
  if (socket.destroyed) return
  if (socket.writableEnded) socket.resume().destroySoon()
  else socket.resetAndDestroy()
}

export class Multiplexer {
  private readonly streams = new Map<number, Stream>()
  private readonly pings = new Map<number, (isAnswered: boolean) => void>()
  private unread: Buffer = Buffer.alloc(0)
  private unwritten: Buffer[] = []
  private lastId = 0
  private isClosed = false

  /** @param write sends bytes to the relay */
  constructor(private readonly write: (bytes: Buffer) => void) {}

  open({ host, port }: Endpoint): Stream {
    const id = ++this.lastId
    const send: Send = (letter, body) => this.send(letter, id, body)
    const stream = new Stream(send, () => this.streams.delete(id))
    this.streams.set(id, stream)
    send('O', `${host} ${port}`)
    if (this.isClosed) stream.receive('R', TUNNEL_IS_DOWN)
    return stream
  }

  sendDatagram({ host, port }: Endpoint): void {
    this.send('U', 0, `${host} ${port}`)
  }

  /** Resolves with true when the relay has handled all earlier frames, or with false when the tunnel has closed. */
  ping(): Promise<boolean> {
    if (this.isClosed) return Promise.resolve(false)
    const id = ++this.lastId
    this.send('P', id)
    return new Promise((resolve) => this.pings.set(id, resolve))
  }

  /** Takes bytes from the relay. */
  read(bytes: Buffer): void {
    let rest = this.unread.length === 0 ? bytes : Buffer.concat([this.unread, bytes])
    while (rest.length >= HEADER_BYTES) {
      const end = HEADER_BYTES + rest.readUInt32BE(5)
      if (rest.length < end) break
      const letter = String.fromCharCode(rest[0]!)
      const id = rest.readUInt32BE(1)
      this.streams.get(id)?.receive(letter, rest.subarray(HEADER_BYTES, end))
      this.pings.get(id)?.(true)
      this.pings.delete(id)
      rest = rest.subarray(end)
    }
    this.unread = rest
  }

  /** Resets all connections: their clients cannot know what has reached the nodes. */
  close(): void {
    this.isClosed = true
    for (const stream of [...this.streams.values()]) stream.receive('R', TUNNEL_IS_DOWN)
    for (const resolve of this.pings.values()) resolve(false)
    this.pings.clear()
  }

  private send(letter: string, id: number, body: Buffer | string = ''): void {
    if (this.isClosed) return
    const bytes = typeof body === 'string' ? Buffer.from(body) : body
    const header = Buffer.allocUnsafe(HEADER_BYTES)
    header[0] = letter.charCodeAt(0)
    header.writeUInt32BE(id, 1)
    header.writeUInt32BE(bytes.length, 5)
    // Each write wakes several engine processes, so the frames of one event loop turn are batched.
    if (this.unwritten.length === 0) setImmediate(() => this.flush())
    this.unwritten.push(header, bytes)
  }

  private flush(): void {
    const frames = this.unwritten
    this.unwritten = []
    if (!this.isClosed) this.write(Buffer.concat(frames))
  }
}

const TUNNEL_IS_DOWN = Buffer.from('ENETDOWN')
