/** Asks the servers of SQL databases whether they accept writes, and for their time. */
import type { Cluster, ClusterNode, System } from '../../harness/index.ts'
import { createNodeQuery, findPrimaries, type TimeoutOptions } from '../shared/health.ts'
import type { Connection, Row, Statement } from './connection.ts'
import type { Dialect } from './dialect.ts'

/** The timeout of a readiness query. It is generous so that a slow server still counts as ready. */
export const READY_LIMIT_MS = 1500
const PRIMARY_LIMIT_MS = 300

export const createHealthChecks = (
  { isWritable, clock }: Dialect,
  open: (node: ClusterNode, limitMs: number) => Promise<Connection>,
) => {
  const withNode = createNodeQuery((node, { limitMs }) => open(node, limitMs))
  /** Runs a query on a new connection and returns the first row. Errors are prefixed with the node's name. */
  const ask = async (node: ClusterNode, question: Statement, limits: TimeoutOptions): Promise<Row> =>
    (await withNode(node, limits, (connection) => connection.run(question)))[0] ?? []
  /** Whether a server accepts writes. @throws if the server does not answer */
  const isPrimary = (node: ClusterNode, limits: TimeoutOptions) => withNode(node, limits, isWritable)
  const wallTime: NonNullable<System['wallTime']> = async (node, _, signal) => {
    const [ms] = await ask(node, clock, { limitMs: PRIMARY_LIMIT_MS, signal })
    return { ms: Number(ms), withinMs: 0 }
  }
  return {
    ask,
    isPrimary,
    primaries: ({ nodes }: Cluster, signal: AbortSignal): Promise<readonly string[]> => {
      // The short limit keeps a silent node from delaying the answers of the others. A single server may take longer.
      const limitMs = nodes.length === 1 ? READY_LIMIT_MS : PRIMARY_LIMIT_MS
      return findPrimaries(nodes, (node) => isPrimary(node, { limitMs, signal }))
    },
    wallTime,
  }
}
