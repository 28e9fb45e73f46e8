/**
 * The messages from a client to the node that coordinates its transactions. Reads go to the node at once, but the
 * client buffers its writes until the commit (Kung & Robinson 1981, section 2; Corbett and others 2012, section 4.2.1).
 * A node gives a retried request the same answer as before.
 */
import type { Json } from '../../../../harness/index.ts'

export type Access = 'read-only' | 'read-write'
export type Write = readonly [key: string, value: Json]

export type TransactionRequest =
  /** Begins a transaction. The reply has its name, which is unique across all nodes and restarts. */
  | { readonly type: 'begin'; readonly access: Access }
  | { readonly type: 'read'; readonly transaction: string; readonly keys: readonly string[] }
  /** Reads all rows of a partition. */
  | { readonly type: 'scan'; readonly transaction: string; readonly partition: string }
  /** Commits with these writes. An error reply is definite only if the transaction certainly did not commit. */
  | { readonly type: 'commit'; readonly transaction: string; readonly writes: readonly Write[] }
  /** Aborts the transaction. The node sends no reply. */
  | { readonly type: 'abort'; readonly transaction: string }

/** The target of a read: some keys, or all rows of a partition. */
export type ReadTarget =
  | { readonly keys: readonly string[]; readonly partition?: never }
  | { readonly keys?: never; readonly partition: string }

/** The partition of a row key `partition:row`. Any other key is its own partition. */
export const partitionOf = (key: string): string => key.split(':', 1)[0]!

export const isRow = (key: string): boolean => key.includes(':')

/** Whether any of the writes changes the keys or the partition being read. */
export const hasWriteTo = (writes: readonly Write[], wanted: ReadTarget): boolean =>
  writes.some(([key]) => wanted.keys?.includes(key) ?? partitionOf(key) === wanted.partition)
