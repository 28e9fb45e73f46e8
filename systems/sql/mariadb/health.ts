/** Readiness check for MariaDB. It is ready when the first server accepts writes and all replicas are replicating. */
import type { Cluster } from '../../../harness/index.ts'
import type { Statement } from '../connection.ts'
import { createHealthChecks, READY_LIMIT_MS } from '../health.ts'
import { Connection } from './connection.ts'
import { dialect } from './dialect.ts'

const { ask, isPrimary, primaries, wallTime } = createHealthChecks(dialect, (node, limitMs) =>
  Connection.open(node, limitMs),
)

export { ask, primaries, wallTime }

const follows: Statement = { name: 'follows', text: "SHOW STATUS LIKE 'Slave_running'" }

export const ready = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  const [first, ...replicas] = nodes
  if (!(await isPrimary(first!, { limitMs: READY_LIMIT_MS, signal }))) throw new Error(`${first!.name} takes no writes`)
  await Promise.all(
    replicas.map(async (node) => {
      const [, running] = await ask(node, follows, { limitMs: READY_LIMIT_MS, signal })
      if (running !== 'ON') throw new Error(`${node.name} does not follow ${first!.name}`)
    }),
  )
}
