/** A client that sends the database commands of a plan, such as `{"run": {"find": "x"}, "db": "a"}`. */
import { type CommandCall, DefiniteError, type Json, type OpenClient } from '../../harness/index.ts'
import { createCommandClient } from '../shared/commands.ts'
import { builtInAccess, Connection } from './connection.ts'
import type { Document, DriverError, DriverSession } from './driver.ts'

interface Request {
  readonly run: Document
  /** Default: `admin`. */
  readonly db?: string
  /** The node that gets the command. Default: the client's own. */
  readonly to?: string
  /** Runs the command in a new transaction with the read concern `snapshot`, or in the last one of this client. */
  readonly transaction?: 'start' | 'continue'
}

/** An error of the server is an answer too, with `ok: 0`, so that a plan can say which errors are wrong. */
const toAnswer = (error: unknown): Document => {
  const { name, code, codeName, errorLabels, message } = error as DriverError
  if (name !== 'MongoServerError') throw error
  return { ok: 0, code, codeName, errorLabels, errmsg: message }
}

export const openCommands: OpenClient<CommandCall> = async (context) => {
  const connections = new Map<string, Connection>()
  let session: DriverSession | undefined
  const connect = async (name: string): Promise<Connection> => {
    const node = context.cluster.nodes.find((one) => one.name === name)
    if (node === undefined) throw new DefiniteError(`there is no node ${name}`)
    if (!connections.has(name)) connections.set(name, await Connection.open(node, builtInAccess))
    return connections.get(name)!
  }
  const close = (): void => {
    for (const connection of connections.values()) connection.close()
  }
  return createCommandClient(context, { close }, async (command) => {
    const { run, db = 'admin', to = context.node.name, transaction } = command as unknown as Request
    const { client } = await connect(to)
    if (transaction === 'start') {
      session = client.startSession({ causalConsistency: false })
      session.startTransaction({ readConcern: { level: 'snapshot' } })
    }
    if (transaction !== undefined && session === undefined)
      throw new DefiniteError('this client has started no transaction')
    const options = transaction === undefined ? {} : { session }
    const { $clusterTime: _, ...answer } = await client.db(db).command(run, options).catch(toAnswer)
    return JSON.parse(JSON.stringify(answer)) as Json
  })
}
