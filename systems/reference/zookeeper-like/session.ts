/**
 * The client library. When its server does not answer, a session reconnects to the next one with its last zxid and its
 * watches (Hunt and others 2010, section 4.4), and resends the request.
 */
import { type Body, type ClientContext, DefiniteError } from '../../../harness/index.ts'
import type { CreateMode, ZnodeSession } from '../../shared/znodes.ts'
import { Connections } from '../shared/client.ts'
import type { Notification } from './server.ts'
import type { Outcome, Write, Znode } from './tree.ts'

interface Answer extends Outcome {
  readonly zxid: number
  readonly notifications: readonly Notification[]
  readonly znode?: Znode | null
  readonly children?: readonly string[]
}

const ANSWER_MS = 250

export class ReconnectingSession implements ZnodeSession {
  onChange: (path: string, zxid: number) => void = () => {}
  readonly name: string
  /** The ID that the server gave the current connection. */
  connection: string | undefined
  private readonly connections: Connections
  private server: number
  private lastZxid = 0
  private xid = 0
  /** Path → the zxid of the znode when the watch was set. */
  private readonly watches = new Map<string, number>()

  /** @param signal returns the abort signal of the current operation */
  constructor(
    private readonly context: ClientContext,
    private readonly signal: () => AbortSignal,
  ) {
    const { cluster, node } = context
    this.connections = new Connections(cluster)
    this.name = cluster.messages!.name()
    this.server = cluster.nodes.findIndex(({ name }) => name === node.name)
  }

  async request(body: Body, waitMs = 0): Promise<Answer> {
    const { connections, name: session, lastZxid } = this
    const { nodes } = this.context.cluster
    const signal = this.signal()
    const answer = await connections.retry(async (nth) => {
      if (nth > 0) [this.server, this.connection] = [(this.server + 1) % nodes.length, undefined]
      const { name } = nodes[this.server]!
      this.connection ??= (
        await connections.call<{ connection: string }>(
          name,
          { type: 'connect', session, lastZxid, watches: [...this.watches] },
          signal,
        )
      )?.connection
      const { connection } = this
      return connection === undefined
        ? undefined
        : connections.call<Answer>(name, { connection, ...body }, signal, waitMs + ANSWER_MS)
    })
    // Throw an indefinite error, because an earlier attempt of the write may have succeeded.
    if (answer.refused === 'session expired' && body.type !== 'closeSession') throw new Error(answer.refused)
    this.lastZxid = answer.zxid
    for (const [path, zxid] of answer.notifications) {
      this.watches.delete(path)
      this.onChange(path, zxid)
    }
    return answer
  }

  write(write: Write): Promise<Outcome> {
    return this.request({ type: write.f, txn: { session: this.name, xid: ++this.xid, ...write } })
  }

  start(timeoutMs: number): Promise<unknown> {
    return this.write({ f: 'createSession', timeoutMs })
  }

  async create(path: string, text: string, mode: CreateMode = {}): Promise<string | undefined> {
    return (await this.write({ f: 'create', path, text, ...mode })).path
  }

  async setData(path: string, text: string, version?: number): Promise<boolean> {
    const { refused } = await this.write({
      f: 'setData',
      path,
      text,
      ...(version !== undefined && { version }),
    })
    if (refused === 'bad version') throw new DefiniteError(refused)
    return refused === undefined
  }

  async getData(path: string, watch = false): Promise<Znode | undefined> {
    const { znode } = await this.request({ type: 'getData', path, watch })
    if (watch && znode) this.watches.set(path, znode.zxid)
    return znode ?? undefined
  }

  async getChildren(path: string): Promise<readonly string[]> {
    return (await this.request({ type: 'getChildren', path })).children!
  }

  sync(): Promise<unknown> {
    return this.write({ f: 'sync' })
  }

  awaitChange(waitMs: number): Promise<unknown> {
    return this.request({ type: 'ping', waitMs }, waitMs)
  }

  end(): Promise<unknown> {
    return this.write({ f: 'closeSession' })
  }

  close(): Promise<void> {
    return this.connections.close()
  }
}
