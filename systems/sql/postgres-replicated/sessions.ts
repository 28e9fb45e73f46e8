/**
 * How clients find their servers. Like a connection string with several hosts and `target_session_attrs=read-write`, a
 * client looks for a server that accepts writes, beginning with its own node. Transactions that only read may go to a
 * standby.
 */

import type { ClusterNode } from '../../../harness/index.ts'
import { createSqlClients, type Route } from '../clients.ts'
import { Connection, type ConnectionOptions } from '../postgres/connection.ts'
import { chooseDialect, dialect } from '../postgres/dialect.ts'
import { getSqlIsolationLevel } from '../postgres/isolation.ts'
import type { patroniOptions } from './options.ts'

/** The connect timeout. It is short so that a client soon tries the next server if one is paused. */
const CONNECT_LIMIT_MS = 1000

export const clients = createSqlClients<typeof patroniOptions>(chooseDialect, async ({ cluster, node, options }) => {
  const own = cluster.nodes.findIndex(({ name }) => name === node.name)
  const nodes = [...cluster.nodes.slice(own), ...cluster.nodes.slice(0, own)]
  const isolation = getSqlIsolationLevel(options)
  const connectionOptions: ConnectionOptions = {
    limitMs: CONNECT_LIMIT_MS,
    isolation,
    cancelAfterMs: options['cancel-after-ms'],
    ...(options.warnings === 'ignored' ? { warnings: 'ignored' } : {}),
    ...(options.waits === 'some' && own % 2 === 1 ? { commit: 'local' } : {}),
  }
  const writes = await connectToRole(nodes, 'primary', connectionOptions)
  if (options.reads === 'primary') return { writes, reads: writes }
  try {
    // Use repeatable read instead of serializable for reads, because a standby rejects serializable transactions.
    const weaker = {
      ...connectionOptions,
      isolation: isolation === 'serializable' ? 'repeatable read' : isolation,
    }
    // With `reads=own`, never fall back to another node. Otherwise results would depend on which servers happened to
    // be slow.
    const reads =
      options.reads === 'own'
        ? { node: node.name, connection: await Connection.open(node, weaker) }
        : await connectToRole(nodes, 'standby', weaker)
    return { writes, reads }
  } catch (error) {
    writes.connection.close()
    throw error
  }
})

/** Connects to the first server with the wanted role. */
const connectToRole = async (
  nodes: readonly ClusterNode[],
  wanted: 'primary' | 'standby',
  connectionOptions: ConnectionOptions,
): Promise<Route> => {
  for (const node of nodes) {
    try {
      const connection = await Connection.open(node, connectionOptions)
      if ((await dialect.isWritable(connection)) === (wanted === 'primary')) return { node: node.name, connection }
      connection.close()
    } catch {
      // The server is down, starting or paused, so try the next one.
    }
  }
  throw new Error(`no server says that it is a ${wanted}`)
}
