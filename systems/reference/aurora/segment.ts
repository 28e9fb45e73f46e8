/**
 * A storage node's copy of the log (SIGMOD 2017, section 3.3). "The log is the database": a page is built by replaying
 * its records. Each record points to its predecessor, so the node can detect gaps. The gapless prefix is the chain, and
 * its last LSN is the segment-complete LSN (SCL). Later records wait until gossip fills the gap: with records 1 and 3
 * the SCL is 1, and it becomes 3 when record 2 arrives.
 *
 * This segment keeps the whole log; Aurora garbage-collects records that no reader needs (section 4.2.3).
 */
import type { Json, Storage } from '../../../harness/index.ts'
import { evaluate } from '../shared/store.ts'
import { type AnnulledRange, isAnnulled, type LogRecord } from './volume.ts'

const FILE = 'redo'

export class Segment {
  private chain: LogRecord[] = []
  /** Records after a gap, keyed by their predecessor's LSN. */
  private recordsAfterGap = new Map<number, LogRecord>()

  constructor(
    private readonly storage: Storage,
    private truncations: readonly AnnulledRange[],
  ) {
    const kept = storage.entries(FILE) as readonly LogRecord[]
    for (const record of kept) if (this.isNew(record)) this.recordsAfterGap.set(record.prev, record)
    this.extendChain()
  }

  /** The segment-complete LSN; 0 for an empty segment. */
  get scl(): number {
    return this.chain.at(-1)?.lsn ?? 0
  }

  /** The LSN that ends the last complete mini-transaction before the first gap in the log. */
  get consistent(): number {
    return this.chain.findLast(({ ends }) => ends)?.lsn ?? 0
  }

  /** The highest LSN, ignoring gaps. Only AU3 uses it. */
  get highest(): number {
    return Math.max(this.scl, ...[...this.recordsAfterGap.values()].map(({ lsn }) => lsn))
  }

  /** Adds records in any order. */
  add(records: readonly LogRecord[]): void {
    for (const record of records) {
      if (!this.isNew(record)) continue
      this.storage.append(FILE, record)
      this.recordsAfterGap.set(record.prev, record)
    }
    this.extendChain()
  }

  /** Drops annulled records. @param truncations the annulled ranges of all recoveries so far */
  truncate(truncations: readonly AnnulledRange[]): void {
    const isValid = ({ lsn }: LogRecord): boolean => !isAnnulled(lsn, truncations)
    this.truncations = truncations
    const gap = this.chain.findIndex((record) => !isValid(record))
    const cut = gap < 0 ? [] : this.chain.splice(gap)
    const rest = [...cut, ...this.recordsAfterGap.values()].filter(isValid)
    this.recordsAfterGap = new Map(rest.map((record) => [record.prev, record]))
    this.extendChain()
  }

  /** Returns up to `count` records that follow `lsn`, or none if `lsn` is not in the gapless part of the log. */
  after(lsn: number, count: number): readonly LogRecord[] {
    const length = this.lengthUpTo(lsn)
    return length === undefined ? [] : this.chain.slice(length, length + count)
  }

  /**
   * Returns the page as of LSN `at`: null if it was unwritten then, undefined if `at` is not in the gapless part of the
   * log.
   */
  page(key: string, at: number): Json | undefined {
    const length = this.lengthUpTo(at)
    if (length === undefined) return undefined
    let value: Json = null
    for (const { redo } of this.chain.slice(0, length)) if (redo.key === key) value = evaluate(redo, value).after!
    return value
  }

  private isNew({ lsn, prev }: LogRecord): boolean {
    return lsn > this.scl && !this.recordsAfterGap.has(prev) && !isAnnulled(lsn, this.truncations)
  }

  private extendChain(): void {
    for (let next = this.recordsAfterGap.get(this.scl); next !== undefined;) {
      this.recordsAfterGap.delete(next.prev)
      this.chain.push(next)
      next = this.recordsAfterGap.get(next.lsn)
    }
  }

  /** Counts the records up to and including `lsn`. Returns undefined if `lsn` is not in the gapless part of the log. */
  private lengthUpTo(lsn: number): number | undefined {
    if (lsn === 0) return 0
    let [low, high] = [0, this.chain.length - 1]
    while (low <= high) {
      const middle = (low + high) >> 1
      const found = this.chain[middle]!.lsn
      if (found === lsn) return middle + 1
      if (found < lsn) low = middle + 1
      else high = middle - 1
    }
    return undefined
  }
}
