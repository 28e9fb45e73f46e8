/** A transaction's read set, by shard. */
import type { ReadTarget, Write } from '../shared/transactions/messages.ts'
import type { FetchResult, ReadVersion, TransactionPart } from './commands.ts'

interface ShardReads {
  readonly lockEpoch: number
  readonly reads: ReadVersion[]
  readonly scans: (readonly [partition: string, rows: readonly ReadVersion[]])[]
}

export class ReadSet {
  private readonly visits = new Map<string, ShardReads>()

  get shards(): readonly string[] {
    return [...this.visits.keys()]
  }

  /** Records a read or a scan. Returns false if the transaction has lost its earlier locks at this shard. */
  add(shard: string, { keys, partition }: ReadTarget, { lockEpoch, seen }: FetchResult): boolean {
    const visit = this.visits.getOrInsertComputed(shard, () => ({ lockEpoch, reads: [], scans: [] }))
    if (keys !== undefined) visit.reads.push(...seen)
    else visit.scans.push([partition, seen])
    return visit.lockEpoch === lockEpoch
  }

  /** Returns the transaction's reads and scans at one shard, together with the given writes. */
  partAt(
    shard: string,
    { name, began }: { readonly name: string; readonly began: number },
    writes: readonly Write[],
  ): TransactionPart {
    const { lockEpoch = 0, reads = [], scans = [] } = this.visits.get(shard) ?? {}
    return { transaction: name, began, lockEpoch, reads, scans, writes }
  }
}
