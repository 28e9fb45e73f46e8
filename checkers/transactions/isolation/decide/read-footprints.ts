/** Finds the versions that each read may have seen. O(micro-operations + elements of lists + scans · keys) */
import { FAIL, NONE, OK } from '../../../core/history/history.ts'
import { appendTo } from '../../../core/maps.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import { getKeyName, initialElements, READ, SCALAR, type TransactionColumns, valueOfCode } from '../columns.ts'
import type { DataType } from '../initial.ts'
import type { PredicateScan } from '../scans.ts'
import type { WriterIndex } from '../writers.ts'
import { NEVER, ReadColumns, type TransactionFootprints } from './footprints.ts'

/** A history, ready for the search. */
export interface CommitOrderProblem {
  readonly transactions: TransactionColumns
  readonly type: DataType
  readonly scans: readonly PredicateScan[]
  readonly footprints: TransactionFootprints
  /**
   * Reads that are invalid in every order, such as aborted reads. They are reported separately, and the search ignores
   * them.
   */
  readonly ignored: ReadonlySet<number>
}

/**
 * Prepares a history for the commit-order search. No value may be appended to a list twice.
 * @throws LimitExceededError
 */
export const buildCommitOrderProblem = (
  transactions: TransactionColumns,
  type: DataType,
  scans: readonly PredicateScan[],
  writers: WriterIndex,
  meter: ResourceMeter,
): CommitOrderProblem => {
  const reader = new FootprintBuilder(transactions, scans, writers, meter)
  const footprints = reader.read(type)
  meter.hold(footprints.size * 24 + footprints.key.length * 16 + footprints.source.length * 12)
  return { transactions, type, scans, footprints, ignored: reader.ignored }
}

class FootprintBuilder {
  readonly ignored = new Set<number>()
  private readonly original: Int32Array
  private readonly firstVersion: Int32Array
  private readonly writer: Int32Array
  private readonly key: Int32Array
  private readonly writtenAt: Int32Array
  /**
   * For each write: the version that its transaction installs. Several writes of one key in one transaction share a
   * version.
   */
  private readonly versionAt: Int32Array
  private readonly reads: ReadColumns
  /**
   * Tracks a transaction's own writes while its reads are collected. For each key: the last writer so far, and the
   * value's code.
   */
  private readonly ownWriter: Int32Array
  private readonly ownValue: Int32Array
  /** Caches the `source` of reads with several candidate versions, by key and value or predicate. */
  private readonly groups = new Map<string, number>()
  /** All versions of each key. Built lazily, because only histories with repeated values or predicate reads need it. */
  private versionsOfKey: Map<number, number[]> | undefined

  constructor(
    private readonly transactions: TransactionColumns,
    private readonly scans: readonly PredicateScan[],
    private readonly writers: WriterIndex,
    private readonly meter: ResourceMeter,
  ) {
    const { size, outcome, first, end, kind, keys, owner } = transactions
    const original = new Int32Array(size)
    let [count, writes, reads] = [0, 0, 0]
    for (let one = 0; one < size; one++) {
      if (outcome[one] === FAIL) continue
      original[count++] = one
      for (let at = first[one]!; at < end[one]!; at++)
        if (kind[at] === READ) reads++
        else writes++
    }
    this.original = original.subarray(0, count)
    this.firstVersion = new Int32Array(count + 1)
    this.writer = new Int32Array(keys + writes).fill(NONE)
    this.key = new Int32Array(keys + writes)
    this.writtenAt = new Int32Array(keys + writes).fill(NONE)
    this.versionAt = new Int32Array(owner.length).fill(NONE)
    this.reads = new ReadColumns(count, reads)
    this.ownWriter = new Int32Array(keys).fill(NONE)
    this.ownValue = new Int32Array(keys)
  }

  read(type: DataType): TransactionFootprints {
    const { original, transactions, firstVersion } = this
    const versions = this.addVersions()
    const rank = type === 'list-append' ? this.rankVersions(versions) : undefined
    if (rank === undefined) this.addRegisterReads()
    else this.addListReads()
    const [process, invoked, completed] = [original.slice(), original.slice(), original.slice()]
    for (let at = 0; at < original.length; at++) {
      const one = original[at]!
      process[at] = transactions.process[one]!
      invoked[at] = transactions.invoked[one]!
      completed[at] = transactions.outcome[one] === OK ? transactions.completed[one]! : NEVER
    }
    return {
      size: original.length,
      original,
      process,
      invoked,
      completed,
      hasRealTime: transactions.history.hasRealTime,
      keys: transactions.keys,
      originalKey: this.key.subarray(0, transactions.keys),
      firstVersion,
      writer: this.writer.subarray(0, versions),
      key: this.key.subarray(0, versions),
      writtenAt: this.writtenAt.subarray(0, versions),
      rank,
      ...this.reads.finish(),
    }
  }

  /** Creates one version for each key that a transaction writes. @returns the number of versions */
  private addVersions(): number {
    const { original, firstVersion, writer, writtenAt, versionAt } = this
    const { first, end, kind, key, keys } = this.transactions
    const latest = new Int32Array(keys)
    for (let one = 0; one < keys; one++) this.key[one] = one
    let count = keys
    for (let one = 0; one < original.length; one++) {
      firstVersion[one] = count
      for (let at = first[original[one]!]!; at < end[original[one]!]!; at++) {
        if (kind[at] === READ) continue
        if (latest[key[at]!]! < firstVersion[one]!) latest[key[at]!] = count++
        const version = latest[key[at]!]!
        writer[version] = one
        this.key[version] = key[at]!
        writtenAt[version] = at
        versionAt[at] = version
      }
    }
    firstVersion[original.length] = count
    return count
  }

  /** Ranks the versions of each list by their position in the longest read of that list. */
  private rankVersions(versions: number): Int32Array {
    const { owner, kind, key, keys, length, value, outcome, names } = this.transactions
    const longest = new Int32Array(keys).fill(NONE)
    for (let at = 0; at < owner.length; at++) {
      if (kind[at] !== READ || owner[at] === NONE || length[at]! <= 0) continue
      const known = longest[key[at]!]!
      if (outcome[owner[at]!] === OK && (known === NONE || length[at]! > length[known]!)) longest[key[at]!] = at
    }
    const rank = new Int32Array(versions).fill(NEVER).fill(0, 0, keys)
    for (const read of longest) {
      if (read === NONE) continue
      const codes = names.lists.codes(value[read]!, length[read]!)
      for (let index = codes.length - 1; index >= 0; index--) {
        const append = this.writers.of(key[read]!, codes[index]!)
        if (append !== NONE && this.versionAt[append] !== NONE) rank[this.versionAt[append]!] = index + 1
      }
    }
    return rank
  }

  private addListReads(): void {
    const { original, reads } = this
    const { first, end, kind, key, outcome } = this.transactions
    for (let one = 0; one < original.length; one++) {
      const originalTxn = original[one]!
      this.meter.step()
      if (outcome[originalTxn] === OK)
        for (let at = first[originalTxn]!; at < end[originalTxn]!; at++) {
          if (kind[at] !== READ) continue
          const source = this.findListSource(at)
          if (source === undefined) this.ignored.add(at)
          else reads.add(key[at]!, source, at)
        }
      reads.endTransaction(one)
    }
  }

  /** The version that a list read saw: its last element, after skipping the reader's own appends. */
  private findListSource(read: number): number | undefined {
    const { key, value, length, owner, names } = this.transactions
    if (length[read] === SCALAR) return key[read]!
    const start = names.lists.start.items[value[read]!]!
    const initial = initialElements(this.transactions, key[read]!).length
    for (let index = length[read]! - 1; index >= initial; index--) {
      const append = this.writers.of(key[read]!, names.lists.items[start + index]!)
      if (append === NONE || owner[append] !== owner[read]) return this.versionLeftBy(append)
    }
    return key[read]!
  }

  /** The version that a write installed. Undefined if its transaction failed or wrote the key again. */
  private versionLeftBy(write: number): number | undefined {
    const version = write === NONE ? NONE : this.versionAt[write]!
    return version !== NONE && this.writtenAt[version] === write ? version : undefined
  }

  private addRegisterReads(): void {
    const { original, reads, scans } = this
    const { first, end, outcome } = this.transactions
    const isRepeated = this.writers.ambiguous()
    for (let one = 0, scan = 0; one < original.length; one++) {
      const originalTxn = original[one]!
      this.meter.step()
      if (outcome[originalTxn] === OK)
        for (let at = first[originalTxn]!; at <= end[originalTxn]!; at++) {
          while (scans[scan]?.transaction === originalTxn && scans[scan]!.step === at - first[originalTxn]!)
            this.addScan(scan++, one)
          if (at < end[originalTxn]!) this.addRegisterStep(at, one, isRepeated)
        }
      reads.endTransaction(one)
    }
  }

  private addRegisterStep(at: number, one: number, isRepeated: Uint8Array): void {
    const { kind, owner, encodedInitials } = this.transactions
    const key = this.transactions.key[at]!
    const value = this.transactions.value[at]!
    if (kind[at] !== READ) {
      this.ownWriter[key] = one
      this.ownValue[key] = value
      return
    }
    if (this.ownWriter[key] === one) {
      if (this.ownValue[key] !== value) this.ignored.add(at)
      return
    }
    const write = this.writers.of(key, value)
    let source: number | undefined
    if (write !== NONE && isRepeated[write] === 1)
      source = this.findCandidates(key, `=${value}`, (code) => code === value, one)
    else if (value === encodedInitials.initial[key]) source = key
    else if (write !== NONE && owner[write] !== owner[at]) source = this.versionLeftBy(write)
    if (source === undefined) this.ignored.add(at)
    else this.reads.add(key, source, at)
  }

  /** For each key that a scan did not return, adds a read of some version that does not match the predicate. */
  private addScan(number: number, one: number): void {
    const { transactions, reads } = this
    const { rows, matches, text } = this.scans[number]!
    const failsPredicate = (code: number): boolean => !matches(valueOfCode(transactions, code))
    for (let key = 0; key < transactions.keys; key++) {
      this.meter.step()
      if (rows.has(String(getKeyName(transactions, key)))) continue
      if (this.ownWriter[key] === one) {
        if (!failsPredicate(this.ownValue[key]!)) reads.add(key, reads.addCandidates([]), ~number)
        continue
      }
      const source = this.findCandidates(key, text, failsPredicate, one)
      const count = source >= 0 ? 1 : reads.candidates[~source]!.length
      if (source >= 0 || count < this.versionsOfKey!.get(key)!.length) reads.add(key, source, ~number)
    }
  }

  /**
   * Finds the versions of a key whose values satisfy `explains`, and returns them as a `source` value.
   * @param name a cache key, equal for all reads of this key that accept the same values
   */
  private findCandidates(key: number, name: string, explains: (code: number) => boolean, reader: number): number {
    const { value, encodedInitials } = this.transactions
    let source = this.groups.get(`${key} ${name}`)
    if (source === undefined) {
      this.versionsOfKey ??= this.groupVersions()
      const versions = this.versionsOfKey.get(key)!.filter((version) => {
        this.meter.step()
        return explains(version === key ? encodedInitials.initial[key]! : value[this.writtenAt[version]!]!)
      })
      source = this.reads.addCandidates(versions)
      this.groups.set(`${key} ${name}`, source)
    }
    const versions = this.reads.candidates[~source]!
    if (versions.length > 2) return source
    const byOthers = versions.filter((version) => this.writer[version] !== reader)
    return byOthers.length === 1 ? byOthers[0]! : source
  }

  private groupVersions(): Map<number, number[]> {
    const versions = new Map<number, number[]>()
    for (let version = 0; version < this.firstVersion.at(-1)!; version++)
      appendTo(versions, this.key[version]!, version)
    return versions
  }
}
