/**
 * TCP clients for reference systems that run in containers. A client connects on its first request, and reconnects
 * after the connection breaks or goes silent. Requests are never resent, and a request that was never sent is a
 * definite failure.
 */

import { connect, type Socket } from 'node:net'
import { DefiniteError } from '../../../base/errors.ts'
import type { Messages } from '../../../plugin/capabilities/messages.ts'
import type { ClusterNode, Endpoint } from '../../../plugin/members.ts'
import type { Body, Message } from '../../../plugin/program.ts'
import { findNode } from '../../cluster.ts'
import { encodeMessage, PORT, readMessages } from './wire.ts'

export const createTcpMessages = (nodes: readonly Pick<ClusterNode, 'name' | 'endpoint'>[]): Messages => {
  let names = 0
  let clients = 0
  return {
    name: () => `client${++names}`,
    open: async (dest) => {
      const node = findNode(nodes, dest)
      const src = `c${++clients}`
      let connection: Connection | undefined
      let requests = 0
      return {
        request: async (body, signal, withinMs) => {
          if (signal.aborted) throw new DefiniteError('aborted before anything was sent')
          if (connection === undefined || connection.isOver) connection = new Connection(node.endpoint(PORT))
          const message = { src, dest, body: { ...body, msg_id: ++requests } }
          return connection.request(message, signal, withinMs)
        },
        close: async () => connection?.end('the client was closed'),
      }
    },
  }
}

interface PendingRequest {
  readonly message: Message
  isSent: boolean
  readonly resolve: (answer: Body) => void
  readonly reject: (error: Error) => void
}

class Connection {
  isOver = false
  private readonly socket: Socket
  /** Requests without an answer, by `msg_id`. */
  private readonly waiting = new Map<number, PendingRequest>()

  constructor(endpoint: Endpoint) {
    this.socket = connect({ ...endpoint, noDelay: true })
    this.socket.on('connect', () => {
      for (const open of this.waiting.values()) this.send(open)
    })
    readMessages(this.socket, ({ body }) => {
      if (body.in_reply_to !== undefined) this.waiting.get(body.in_reply_to)?.resolve(body)
    })
    this.socket.on('error', ({ message }) => this.end(message))
    this.socket.on('close', () => this.end('the connection ended'))
  }

  request(message: Message, signal: AbortSignal, withinMs: number): Promise<Body> {
    const id = message.body.msg_id!
    const bytesReadBefore = this.socket.bytesRead
    return new Promise<Body>((resolve, reject) => {
      const onTimeout = (): void => {
        this.fail(id, 'no answer in time')
        // Close the connection if nothing has arrived since the request. The node may be gone, so the next request
        // reconnects.
        if (this.socket.bytesRead === bytesReadBefore) this.end('nobody answers')
      }
      const timer = setTimeout(onTimeout, withinMs)
      signal.addEventListener('abort', onTimeout)
      const over = (finish: () => void): void => {
        clearTimeout(timer)
        signal.removeEventListener('abort', onTimeout)
        this.waiting.delete(id)
        finish()
      }
      const open: PendingRequest = {
        message,
        isSent: false,
        resolve: (answer) => over(() => resolve(answer)),
        reject: (error) => over(() => reject(error)),
      }
      this.waiting.set(id, open)
      if (!this.socket.connecting) this.send(open)
    })
  }

  /** Closes the connection and fails all requests without an answer. */
  end(why: string): void {
    this.isOver = true
    this.socket.destroy()
    for (const id of [...this.waiting.keys()]) this.fail(id, why)
  }

  private send(open: PendingRequest): void {
    open.isSent = true
    this.socket.write(encodeMessage(open.message))
  }

  private fail(id: number, why: string): void {
    const open = this.waiting.get(id)
    open?.reject(open.isSent ? new Error(why) : new DefiniteError(why))
  }
}
