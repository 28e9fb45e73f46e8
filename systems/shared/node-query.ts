/** Single questions to one node, as health checks ask them. */
import type { ClusterNode } from '../../harness/index.ts'
import { prefixErrorsWithNode, type TimeoutOptions, withConnection } from './health.ts'

/** Returns a function that queries one node on a new connection. Its errors are prefixed with the node's name. */
export const createNodeQuery =
  <C extends { close(): unknown }>(open: (node: ClusterNode, limits: TimeoutOptions) => C | Promise<C>) =>
  <T>(node: ClusterNode, limits: TimeoutOptions, ask: (connection: C, signal: AbortSignal) => Promise<T>): Promise<T> =>
    prefixErrorsWithNode(
      node,
      withConnection(() => open(node, limits), limits, ask),
    )
