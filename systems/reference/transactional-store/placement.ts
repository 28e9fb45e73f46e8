/**
 * Maps keys to shards and transactions to coordinators. All rows of a partition are in one shard, and partitions are hashed
 * over all shards. A transaction's name consists of its coordinating node, that node's run, and a number: `n2.5f3a/17`.
 */
import { partitionOf } from '../shared/transactions/messages.ts'
import { fnv1a } from '../shared/world.ts'

/** @param shards in the same order on every node */
export const shardOf = (shards: readonly string[], key: string): string => {
  const hash = fnv1a(partitionOf(key))
  // The lowest bits of FNV-1a are weak.
  return shards[((hash ^ (hash >>> 15)) >>> 0) % shards.length]!
}

export const transactionName = (coordinator: string, number: number): string =>
  `${coordinator}/${number}`

/** The run of a node that coordinates a transaction: `n2.5f3a`. */
export const coordinatorOf = (transaction: string): string =>
  transaction.slice(0, transaction.lastIndexOf('/'))

export const numberOf = (transaction: string): number =>
  Number(transaction.slice(transaction.lastIndexOf('/') + 1))

/** A transaction's home: the node that coordinates it, and also the shard of that name, which logs its outcome. */
export const homeOf = (transaction: string): string => transaction.split('.', 1)[0]!
