/**
 * A connection to one NATS server that never retries. Reconnection is off, and the driver's JetStream client is not
 * used, because it republishes unacknowledged messages.
 */
import type * as Nats from 'nats'
import type { Msg, MsgHdrs } from 'nats'
import { type ClusterNode, DefiniteError } from '../../harness/index.ts'
import { driver } from './driver.ts'
import { CLIENT_PORT } from './nodes.ts'

/**
 * The connect timeout. It is shorter than the operation timeout, so that a failed connect is reported as `fail`, not
 * `info`.
 */
const CONNECT_LIMIT_MS = 500

/**
 * The driver's request timeout. It is set so high that it never fires: the operation timeout closes the connection
 * first.
 */
const ANSWER_LIMIT_MS = 600_000

export class NatsServerConnection {
  private constructor(
    private readonly nats: Nats.NatsConnection,
    readonly library: typeof Nats,
  ) {}

  /** Connects to one server, and never fails over to another. @throws the driver's error if it cannot connect */
  static async open(node: ClusterNode): Promise<NatsServerConnection> {
    const { host, port } = node.endpoint(CLIENT_PORT)
    const library = await driver.load()
    const nats = await library.connect({
      servers: `${host}:${port}`,
      name: 'schism',
      timeout: CONNECT_LIMIT_MS,
      reconnect: false,
      ignoreClusterUpdates: true,
      resolve: false,
      noAsyncTraces: true,
    })
    return new NatsServerConnection(nats, library)
  }

  /**
   * Sends one message and waits for its answer. @throws DefiniteError when the message cannot be sent; otherwise the
   * error of the driver, which is a time-out after `close`
   */
  request(subject: string, body: string, headers?: MsgHdrs): Promise<Msg> {
    if (this.nats.isClosed()) throw new DefiniteError('not connected')
    const more = headers === undefined ? {} : { headers }
    return this.nats.request(subject, body, { timeout: ANSWER_LIMIT_MS, ...more })
  }

  /**
   * Sends one message and yields its answers until the caller stops. @throws DefiniteError when the message cannot be
   * sent; another error when the connection closes
   */
  async *requestMany(subject: string, body: string, headers?: MsgHdrs): AsyncGenerator<Msg> {
    if (this.nats.isClosed()) throw new DefiniteError('not connected')
    const inbox = this.library.createInbox()
    const subscription = this.nats.subscribe(inbox)
    try {
      const more = headers === undefined ? {} : { headers }
      this.nats.publish(subject, body, { reply: inbox, ...more })
      yield* subscription
      throw new Error('the connection closed')
    } finally {
      subscription.unsubscribe()
    }
  }

  /** Receives messages on a new subject until `stop`. @throws DefiniteError when the connection is closed */
  listen(receive: (message: Msg) => void): { readonly inbox: string; readonly stop: () => void } {
    if (this.nats.isClosed()) throw new DefiniteError('not connected')
    const inbox = this.library.createInbox()
    const subscription = this.nats.subscribe(inbox, {
      callback: (error, message) => {
        if (error === null) receive(message)
      },
    })
    return { inbox, stop: () => subscription.unsubscribe() }
  }

  /** Closes the connection without waiting for answers. */
  close(): Promise<void> {
    return this.nats.close()
  }
}
