/** A connection to one node. The driver never retries or reconnects. */
import type { ChannelModel, ConfirmChannel, connect } from 'amqplib'
import { type ClusterNode, DefiniteError, defineDriver } from '../../harness/index.ts'
import { withTimeout } from '../shared/health.ts'
import { CLIENT_PORT } from './nodes.ts'

export const driver = defineDriver<{ connect: typeof connect }>('amqplib', '2.4.6', '2027-01-07')

/**
 * The connect timeout. It is shorter than the operation timeout, so that a failed connect is reported as `fail`, not
 * `info`.
 */
const OPEN_LIMIT_MS = 1500

export class RabbitConnection {
  private constructor(
    readonly channel: ConfirmChannel,
    private readonly socket: AbortController,
  ) {}

  /** Connects to a node and opens a confirm channel. @throws the driver's error if it cannot connect */
  static async open(node: ClusterNode): Promise<RabbitConnection> {
    const amqp = await driver.load()
    const socket = new AbortController()
    try {
      return await withTimeout(
        { limitMs: OPEN_LIMIT_MS },
        () => socket.abort(),
        async () => {
          const { host, port } = node.endpoint(CLIENT_PORT)
          // `net.connect` destroys the socket when the signal aborts.
          const options = { noDelay: true, signal: socket.signal }
          const connection = await amqp.connect({ hostname: host, port }, options)
          const channel = await ignoreErrorEvents(connection).createConfirmChannel()
          return new RabbitConnection(ignoreErrorEvents(channel), socket)
        },
      )
    } catch (error) {
      socket.abort()
      throw error
    }
  }

  /**
   * Publishes one message and waits for the broker's confirm. @throws DefiniteError if the broker knows no such queue;
   * another error if the broker did not confirm it
   */
  publish(queue: string, text: string): Promise<void> {
    return new Promise((resolve, reject) => {
      // The broker returns an unroutable message before it confirms it.
      const refuse = (): void => reject(new DefiniteError(`no queue ${queue}`))
      this.channel.once('return', refuse)
      this.channel.sendToQueue(
        queue,
        Buffer.from(text),
        { persistent: true, mandatory: true },
        (error: Error | null) => {
          this.channel.off('return', refuse)
          if (error === null) resolve()
          else reject(error)
        },
      )
    })
  }

  /** Closes the connection without waiting: the server delivers unacknowledged messages again. */
  close(): void {
    this.socket.abort()
  }
}

/** Ignores error events, which would crash Node without a listener. Pending operations still receive the error. */
const ignoreErrorEvents = <T extends ChannelModel | ConfirmChannel>(emitter: T): T => emitter.on('error', () => {}) as T
