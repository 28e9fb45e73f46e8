/**
 * The input of the search: the versions that each transaction installs, and the versions that each of its reads may
 * have seen. Registers, lists and predicate reads are all reduced to this form.
 *
 * Failed transactions are left out. A transaction of unknown outcome has no reads and never completes, so it can always
 * commit last, which is equivalent to not committing.
 */
import { IntList, NONE } from '../../../core/history/typed-arrays.ts'
import { appendTo, internKey } from '../../../core/maps.ts'
import { type LevelDefinition, REAL_TIME, type RequiredOrder, SESSION } from './levels.ts'

/**
 * A sentinel that sorts last. It is the completion time of a transaction of unknown outcome, and the rank of an append
 * that no read saw.
 */
export const NEVER = 2 ** 31 - 1

export interface TransactionFootprints {
  /** The number of transactions. They are in the order of their invocations. */
  readonly size: number
  /** For each transaction: its number in the `Transactions` columns, which also include failed transactions. */
  readonly original: Int32Array
  readonly process: Int32Array
  /** The positions of each transaction's invocation and completion in the history. */
  readonly invoked: Int32Array
  readonly completed: Int32Array
  /** If false, the order of events across processes is only a guess. */
  readonly hasRealTime: boolean

  /** The number of keys. Version `k` is the initial version of key `k`; the written versions follow. */
  readonly keys: number
  /** The number of each key in `Transactions`. */
  readonly originalKey: Int32Array
  /** Transaction `one` installs the versions in [firstVersion[one], firstVersion[one + 1]). */
  readonly firstVersion: Int32Array
  /** For each version: the transaction that wrote it (NONE for an initial version), and its key. */
  readonly writer: Int32Array
  readonly key: Int32Array
  /** The micro-operation that wrote a version. */
  readonly writtenAt: Int32Array
  /** For lists only: each version's position in its list, which is the order in which the versions were installed. */
  readonly rank: Int32Array | undefined

  readonly firstRead: Int32Array
  /** The key of each read. */
  readonly readKey: Int32Array
  /** The version that a read saw. If it is negative, the read saw one of `candidates[~source]`. */
  readonly source: Int32Array
  /**
   * The micro-operation of each read. A negative entry stands for a row that the predicate read number `~readAt` did
   * not return.
   */
  readonly readAt: Int32Array
  /**
   * For reads with several possible sources: lists of versions, in ascending order. A list may include a version by the
   * reader itself, which callers must skip.
   */
  readonly candidates: readonly (readonly number[])[]
}

/**
 * Whether transaction `one` must precede `other` because of session order or real-time order, whichever `given`
 * selects.
 */
export const mustPrecede = (
  { process, invoked, completed }: TransactionFootprints,
  given: RequiredOrder,
  one: number,
  other: number,
): boolean =>
  completed[one]! < invoked[other]! && (given === REAL_TIME || (given === SESSION && process[one] === process[other]))

/**
 * Whether session or real-time order makes it impossible that `reader` saw `version`. That is the case if the version
 * was written after the read, or overwritten before it.
 * @param others transactions that write the version's key
 */
export const isVersionInvisible = (
  footprints: TransactionFootprints,
  given: RequiredOrder,
  version: number,
  reader: number,
  others: readonly number[],
): boolean => {
  const writer = footprints.writer[version]!
  if (writer === reader) return true
  if (writer !== NONE && mustPrecede(footprints, given, reader, writer)) return true
  return others.some(
    (other) =>
      mustPrecede(footprints, given, other, reader) &&
      (writer === NONE || mustPrecede(footprints, given, writer, other)),
  )
}

/**
 * If a read could have seen at most this many versions, a proof has a case for each. With more versions, the proof
 * skips those that session or real-time order rules out.
 */
export const MAX_ENUMERATED_VERSIONS = 4

/** Builds the read columns of `TransactionFootprints`, one transaction at a time. */
export class ReadColumns {
  readonly candidates: (readonly number[])[] = []
  private readonly first: Int32Array
  private readonly key: IntList
  private readonly source: IntList
  private readonly at: IntList

  constructor(transactions: number, expectedReads = 0) {
    this.first = new Int32Array(transactions + 1)
    this.key = new IntList(new Int32Array(expectedReads))
    this.source = new IntList(new Int32Array(expectedReads))
    this.at = new IntList(new Int32Array(expectedReads))
  }

  get length(): number {
    return this.key.length
  }

  add(key: number, source: number, at: number): void {
    this.key.push(key)
    this.source.push(source)
    this.at.push(at)
  }

  /** Registers the versions that a read may have seen. @returns the negative `source` value that refers to this list */
  addCandidates(versions: readonly number[]): number {
    return ~(this.candidates.push(versions) - 1)
  }

  endTransaction(one: number): void {
    this.first[one + 1] = this.key.length
  }

  finish(): Pick<TransactionFootprints, 'firstRead' | 'readKey' | 'source' | 'readAt' | 'candidates'> {
    const used = ({ items, length }: IntList): Int32Array => items.subarray(0, length)
    return {
      firstRead: this.first,
      readKey: used(this.key),
      source: used(this.source),
      readAt: used(this.at),
      candidates: this.candidates,
    }
  }
}

/** The integers in [first[one], first[one + 1]). */
export const listRowIndexes = (first: Int32Array, one: number): number[] =>
  Array.from({ length: first[one + 1]! - first[one]! }, (_, at) => first[one]! + at)

export interface FootprintSubset extends TransactionFootprints {
  /** For each read: how many candidate versions were dropped because session or real-time order rules them out. */
  readonly hidden: ReadonlyMap<number, number>
}

/**
 * Keeps only the transactions in `members`. A read is dropped if it may have seen a write by another transaction.
 * Dropping constraints is safe: if the subset has no valid commit order, neither has the full history.
 * @param members in ascending order
 */
export const restrictFootprints = (
  all: TransactionFootprints,
  members: readonly number[],
  { view, given, allowsPhantoms }: LevelDefinition,
): FootprintSubset => {
  const written = members.flatMap((one) => listRowIndexes(all.firstVersion, one))
  const keys = new Map<number, number>()
  for (const version of written) internKey(keys, all.key[version]!)
  for (const one of members) for (const read of listRowIndexes(all.firstRead, one)) internKey(keys, all.readKey[read]!)
  const versions = [...keys.keys(), ...written]
  const renumbered = new Map(versions.map((version, at) => [version, at]))
  const numbers = new Map(members.map((one, at) => [one, at]))

  const writersOfKey = new Map<number, number[]>()
  for (const version of written) appendTo(writersOfKey, all.key[version]!, all.writer[version]!)

  const reads = new ReadColumns(members.length)
  const hidden = new Map<number, number>()
  const sourceOf = (read: number, reader: number): number | undefined => {
    const source = all.source[read]!
    if (source >= 0) return renumbered.get(source)
    const others = view === 'committed' ? [] : (writersOfKey.get(all.readKey[read]!) ?? [])
    const kept: number[] = []
    const candidates = all.candidates[~source]!
    for (const version of candidates) {
      if (renumbered.has(version)) kept.push(renumbered.get(version)!)
      else if (candidates.length <= MAX_ENUMERATED_VERSIONS || !isVersionInvisible(all, given, version, reader, others))
        return undefined
    }
    if (kept.length < candidates.length) hidden.set(reads.length, candidates.length - kept.length)
    return reads.addCandidates(kept)
  }
  const firstVersion = new Int32Array(members.length + 1).fill(keys.size)
  for (const [at, one] of members.entries()) {
    firstVersion[at + 1] = firstVersion[at]! + all.firstVersion[one + 1]! - all.firstVersion[one]!
    for (const read of listRowIndexes(all.firstRead, one)) {
      const source = allowsPhantoms && all.readAt[read]! < 0 ? undefined : sourceOf(read, one)
      if (source !== undefined) reads.add(keys.get(all.readKey[read]!)!, source, all.readAt[read]!)
    }
    reads.endTransaction(at)
  }

  const pick = (column: Int32Array, rows: readonly number[]): Int32Array => Int32Array.from(rows, (row) => column[row]!)
  return {
    size: members.length,
    original: pick(all.original, members),
    process: pick(all.process, members),
    invoked: pick(all.invoked, members),
    completed: pick(all.completed, members),
    hasRealTime: all.hasRealTime,
    keys: keys.size,
    originalKey: pick(all.originalKey, [...keys.keys()]),
    firstVersion,
    writer: pick(all.writer, versions).map((one) => numbers.get(one) ?? NONE),
    key: pick(all.key, versions).map((key) => keys.get(key)!),
    writtenAt: pick(all.writtenAt, versions),
    hidden,
    rank: all.rank && pick(all.rank, versions),
    ...reads.finish(),
  }
}
