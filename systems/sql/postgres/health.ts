/** Readiness check for PostgreSQL. It is ready when all servers accept clients and at least one accepts writes. */
import type { Cluster } from '../../../harness/index.ts'
import { createHealthChecks, READY_LIMIT_MS } from '../health.ts'
import { Connection } from './connection.ts'
import { dialect } from './dialect.ts'

const { ask, isPrimary, primaries, wallTime } = createHealthChecks(dialect, (node, limitMs) =>
  Connection.open(node, { limitMs }),
)

export { ask, primaries, wallTime }

export const ready = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  const writable = await Promise.all(nodes.map((node) => isPrimary(node, { limitMs: READY_LIMIT_MS, signal })))
  if (!writable.includes(true)) throw new Error('every server is a standby')
}
