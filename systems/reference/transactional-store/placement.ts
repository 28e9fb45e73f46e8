/**
 * Maps keys to shards and transactions to coordinators. All rows of a partition are in one shard, and partitions are
 * hashed over all shards. A transaction's name consists of its coordinating node, that node's run, and a number:
 * `n2.5f3a/17`.
 */
import { partitionOf } from '../shared/transactions/messages.ts'
import { fnv1a } from '../shared/world.ts'

/** Returns the shard that stores a key. `shards` must be in the same order on every node. */
export const findShard = (shards: readonly string[], key: string): string => {
  const hash = fnv1a(partitionOf(key))
  // Mix in the high bits, because the low bits of FNV-1a are poorly distributed.
  return shards[((hash ^ (hash >>> 15)) >>> 0) % shards.length]!
}

export const transactionName = (coordinator: string, number: number): string => `${coordinator}/${number}`

/** Returns the ID of the process that coordinates a transaction: `n2.5f3a` for `n2.5f3a/17`. */
export const getCoordinatorId = (transaction: string): string => transaction.slice(0, transaction.lastIndexOf('/'))

export const getTransactionNumber = (transaction: string): number =>
  Number(transaction.slice(transaction.lastIndexOf('/') + 1))

/**
 * Returns the node that coordinates a transaction. The shard of the same name is its home shard, which logs the
 * outcome.
 */
export const getHomeShard = (transaction: string): string => transaction.split('.', 1)[0]!
