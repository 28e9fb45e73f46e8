/** Tarantool is ready when all instances follow each other, and the primary commits a synchronous transaction. */
import type { Cluster, System } from '../../harness/index.ts'
import { createNodeQuery, findPrimaries } from '../shared/health.ts'
import { TarantoolConnection } from './connection.ts'

const READY_LIMIT_MS = 1000
const STATUS_LIMIT_MS = 300

/** A Lua expression that counts the instances from which this instance is replicating. */
const FOLLOWED = `(function()
  local followed = 0
  for _, one in pairs(box.info.replication) do
    if one.upstream and one.upstream.status == 'follow' then followed = followed + 1 end
  end
  return followed
end)()`

export const ready = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  await Promise.all(
    nodes.map((node, at) =>
      ask(node, { limitMs: READY_LIMIT_MS, signal }, async (connection) => {
        const followed = await connection.ask<number>(FOLLOWED)
        if (followed !== nodes.length - 1) throw new Error(`follows ${followed} of ${nodes.length - 1} other instances`)
        await connection.transact(at === 0, [['r', 'ready']])
      }),
    ),
  )
}

export const primaries: NonNullable<System['primaries']> = ({ nodes }, signal) =>
  findPrimaries(nodes, (node) =>
    ask(node, { limitMs: STATUS_LIMIT_MS, signal }, (connection) => connection.ask<boolean>('not box.info.ro')),
  )

export const wallTime: NonNullable<System['wallTime']> = async (node, _, signal) => {
  const seconds = await ask(node, { limitMs: STATUS_LIMIT_MS, signal }, (connection) =>
    connection.ask<number>("require('clock').time()"),
  )
  return { ms: seconds * 1000, withinMs: 0 }
}

const ask = createNodeQuery((node, limits) => TarantoolConnection.open(node, limits))
