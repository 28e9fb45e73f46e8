/** A transaction's read set, by shard. */
import type { ReadTarget, Write } from '../shared/transactions/messages.ts'
import type { Fetched, Part, ReadVersion } from './commands.ts'

interface Visit {
  readonly lockEpoch: number
  readonly reads: ReadVersion[]
  readonly scans: (readonly [partition: string, rows: readonly ReadVersion[]])[]
}

export class ReadSet {
  private readonly visits = new Map<string, Visit>()

  get shards(): readonly string[] {
    return [...this.visits.keys()]
  }

  /** @returns false when the transaction has lost its earlier locks at this shard */
  add(shard: string, { keys, partition }: ReadTarget, { lockEpoch, seen }: Fetched): boolean {
    const visit = this.visits.get(shard) ?? { lockEpoch, reads: [], scans: [] }
    this.visits.set(shard, visit)
    if (keys !== undefined) visit.reads.push(...seen)
    else visit.scans.push([partition, seen])
    return visit.lockEpoch === lockEpoch
  }

  /** The transaction's part at a shard. */
  partAt(
    shard: string,
    { name, began }: { readonly name: string; readonly began: number },
    writes: readonly Write[],
  ): Part {
    const { lockEpoch = 0, reads = [], scans = [] } = this.visits.get(shard) ?? {}
    return { transaction: name, began, lockEpoch, reads, scans, writes }
  }
}
