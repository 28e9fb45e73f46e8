/**
 * The connections of one client: it sends writes and transactions to a primary, and reads to a server that suits its
 * preference.
 */
import { setTimeout } from 'node:timers/promises'
import { type Call, type Client, type ClientContext, type ClusterNode, DefiniteError } from '../../harness/index.ts'
import { createClient, type PerformCall } from '../shared/clients.ts'
import { type Access, type Connection, findServer, isSuitable, type ReadPreference } from './connection.ts'
import type { Document, DriverSession } from './driver.ts'
import { classifyCommitError, classifyWriteError, toDefiniteError } from './errors.ts'
import { type ClientOptions, readsLinearizably } from './options.ts'

/** Without a pause, clients would flood the servers with connections during an election. */
const NO_SERVER_PAUSE_MS = 300
const LAST_PRIMARY = 'mongodb-primary'
const CAUSAL_TIMES = 'mongodb-times'

type CausalTimes = Pick<DriverSession, 'clusterTime' | 'operationTime'>

/** Work for one server. It must pass `options` to each call of the driver: they carry the concerns and the session. */
export type Work<T> = (connection: Connection, options: Document) => Promise<T>

export class Router {
  private readonly options: ClientOptions
  private readonly connections = new Map<ReadPreference, Connection>()
  /** Outlives this client, because the harness opens a new one after each error. */
  private readonly kept: Map<string, unknown>
  private isClosed = false
  private servedBy: string | undefined

  /** @param isSession whether the client serves the data type `session` */
  constructor(
    private readonly context: ClientContext,
    private readonly access: Access,
    private readonly isSession = false,
  ) {
    this.options = context.options as ClientOptions
    this.kept = context.session ?? new Map()
  }

  toClient<C extends Call>(perform: PerformCall<C>): Client<C> {
    // Each operation classifies its own errors, because only it knows whether it has sent a commit.
    return { ...createClient(this, perform, (error) => error), servedBy: () => this.servedBy }
  }

  /** @param isOneDocument whether the filter identifies one document, as the read concern `linearizable` requires */
  async read<T>(isOneDocument: boolean, work: Work<T>): Promise<T> {
    const readPreference = this.options['read-preference']
    const connection = await this.connect(readPreference)
    // Neither sessions nor servers without a replica set support `linearizable`.
    const canLinearize = isOneDocument && !this.isSession && connection.type !== 'Standalone'
    const weaker = this.options['read-concern'] === 'local' ? 'local' : 'majority'
    const level = canLinearize && readsLinearizably(this.options) ? 'linearizable' : weaker
    return this.runInSession(connection, { readConcern: { level }, readPreference }, work)
  }

  async write<T>(work: Work<T>): Promise<T> {
    const connection = await this.connect('primary')
    const { type } = connection
    try {
      return await this.runInSession(connection, { writeConcern: this.writeConcern() }, work)
    } catch (error) {
      throw classifyWriteError(error, type)
    }
  }

  /** Runs a transaction once. An error before the commit is definite, because no commit follows it. */
  async transact<T>(work: Work<T>): Promise<T> {
    const connection = await this.connect('primary')
    const concern = this.options['read-concern']
    const session = connection.client.startSession({ causalConsistency: false })
    try {
      session.startTransaction({
        readConcern: { level: concern === 'strongest' ? 'snapshot' : concern },
        writeConcern: this.writeConcern(),
      })
      const result = await work(connection, { session }).catch((error: unknown) => {
        throw toDefiniteError(error)
      })
      await session.commitTransaction().catch((error: unknown) => {
        throw classifyCommitError(error)
      })
      return result
    } finally {
      await session.endSession()
    }
  }

  close(): void {
    this.isClosed = true
    for (const connection of this.connections.values()) connection.close()
  }

  private writeConcern(): Document {
    return { w: this.options['write-concern'] === 'majority' ? 'majority' : 1 }
  }

  /** A driver's session belongs to one connection, so a causal session passes its times from one to the next. */
  private async runInSession<T>(connection: Connection, options: Document, work: Work<T>): Promise<T> {
    if (!this.isSession || !this.options['causal-sessions']) return work(connection, options)
    const session = connection.client.startSession({ causalConsistency: true })
    const before = (this.kept.get(CAUSAL_TIMES) ?? {}) as CausalTimes
    if (before.clusterTime) session.advanceClusterTime(before.clusterTime)
    if (before.operationTime) session.advanceOperationTime(before.operationTime)
    try {
      const result = await work(connection, { ...options, session })
      const { clusterTime, operationTime } = session
      // After a timeout, the next client of this process may already have later times.
      if (!this.isClosed) this.kept.set(CAUSAL_TIMES, { clusterTime, operationTime })
      return result
    } finally {
      await session.endSession()
    }
  }

  /** Keeps a connection as long as its server suits the preference. @throws DefiniteError */
  private async connect(preference: ReadPreference): Promise<Connection> {
    this.servedBy = undefined
    const known = this.connections.get(preference)
    if (known !== undefined && isSuitable(known, preference)) {
      this.servedBy = known.node.name
      return known
    }
    known?.close()
    this.connections.delete(preference)
    const found = await findServer(this.listCandidates(preference), preference, this.access).catch(
      async (error: unknown) => {
        await setTimeout(NO_SERVER_PAUSE_MS)
        throw error
      },
    )
    if (this.isClosed) {
      found.close()
      throw new DefiniteError('closed before anything was sent')
    }
    this.connections.set(preference, found)
    if (preference === 'primary') this.kept.set(LAST_PRIMARY, found.node.name)
    this.servedBy = found.node.name
    return found
  }

  /** The nodes that serve clients. The first is the primary that this process last used, or else its own node. */
  private listCandidates(preference: ReadPreference): readonly ClusterNode[] {
    const { cluster, node } = this.context
    const first = (preference === 'primary' && this.kept.get(LAST_PRIMARY)) || node.name
    return cluster.nodes
      .filter(({ serves }) => serves)
      .toSorted((a, b) => Number(b.name === first) - Number(a.name === first))
  }
}
