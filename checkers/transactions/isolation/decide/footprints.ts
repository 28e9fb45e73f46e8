/**
 * The input of the search: the versions that each transaction installs, and the versions that each of its reads may have
 * seen. Registers, lists and predicate reads are all reduced to this form.
 *
 * Failed transactions are left out. A transaction of unknown outcome has no reads and never completes, so it can always
 * commit last, which is equivalent to not committing.
 */
import { IntList, NONE } from '../../../core/history/typed-arrays.ts'
import { appendTo, internKey } from '../../../core/maps.ts'
import { type Level, REAL_TIME, type RequiredOrder, SESSION } from './levels.ts'

/** The completion time of a transaction of unknown outcome, and the rank of a version that no list read shows. */
export const NEVER = 2 ** 31 - 1

export interface Footprints {
  /** The number of transactions. They are in the order of their invocations. */
  readonly size: number
  /** The number of each one in `Transactions`. */
  readonly original: Int32Array
  readonly process: Int32Array
  /** Positions in the history. */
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
  /** By version. An initial version has the writer NONE. */
  readonly writer: Int32Array
  readonly key: Int32Array
  /** The micro-operation that wrote a version. */
  readonly writtenAt: Int32Array
  /** Lists only: the versions of a key were installed in the order of their ranks. */
  readonly rank: Int32Array | undefined

  readonly firstRead: Int32Array
  /** By read. */
  readonly readKey: Int32Array
  /** The version that a read saw. If it is negative, the read saw one of `candidates[~source]`. */
  readonly source: Int32Array
  /** The micro-operation of a read. If it is negative, the scan `~readAt` did not return the key. */
  readonly readAt: Int32Array
  /** Versions in ascending order. They may include the reader's own, which it cannot have seen. */
  readonly candidates: readonly (readonly number[])[]
}

/** Whether `one` precedes `other` in the given order (session or real time). */
export const precedes = (
  { process, invoked, completed }: Footprints,
  given: RequiredOrder,
  one: number,
  other: number,
): boolean =>
  completed[one]! < invoked[other]! &&
  (given === REAL_TIME || (given === SESSION && process[one] === process[other]))

/**
 * Whether the given order alone rules out that `reader` saw `version`: it was written later, or already overwritten.
 * @param others transactions that write the version's key
 */
export const isHidden = (
  footprints: Footprints,
  given: RequiredOrder,
  version: number,
  reader: number,
  others: readonly number[],
): boolean => {
  const writer = footprints.writer[version]!
  if (writer === reader) return true
  if (writer !== NONE && precedes(footprints, given, reader, writer)) return true
  return others.some(
    (other) =>
      precedes(footprints, given, other, reader) &&
      (writer === NONE || precedes(footprints, given, writer, other)),
  )
}

/** If a read has at most this many candidates, a proof covers all of them. Otherwise it skips the hidden ones (`isHidden`). */
export const FEW_CANDIDATES = 4

/** Builds the read columns of `Footprints`, one transaction at a time. */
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

  /** @returns the `source` of the reads that saw one of these versions */
  addCandidates(versions: readonly number[]): number {
    return ~(this.candidates.push(versions) - 1)
  }

  endTransaction(one: number): void {
    this.first[one + 1] = this.key.length
  }

  finish(): Pick<Footprints, 'firstRead' | 'readKey' | 'source' | 'readAt' | 'candidates'> {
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
export const rangeOf = (first: Int32Array, one: number): number[] =>
  Array.from({ length: first[one + 1]! - first[one]! }, (_, at) => first[one]! + at)

export interface Part extends Footprints {
  /** By read: how many of its candidates were dropped because the given order rules them out. */
  readonly hidden: ReadonlyMap<number, number>
}

/**
 * Restricts the footprints to `members`, and drops each read that may have seen a non-member. If the result has no valid
 * commit order, then the whole history has none.
 * @param members in ascending order
 */
export const restrict = (
  all: Footprints,
  members: readonly number[],
  { view, given, allowsPhantoms }: Level,
): Part => {
  const written = members.flatMap((one) => rangeOf(all.firstVersion, one))
  const keys = new Map<number, number>()
  for (const version of written) internKey(keys, all.key[version]!)
  for (const one of members)
    for (const read of rangeOf(all.firstRead, one)) internKey(keys, all.readKey[read]!)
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
      else if (
        candidates.length <= FEW_CANDIDATES ||
        !isHidden(all, given, version, reader, others)
      )
        return undefined
    }
    if (kept.length < candidates.length) hidden.set(reads.length, candidates.length - kept.length)
    return reads.addCandidates(kept)
  }
  const firstVersion = new Int32Array(members.length + 1).fill(keys.size)
  for (const [at, one] of members.entries()) {
    firstVersion[at + 1] = firstVersion[at]! + all.firstVersion[one + 1]! - all.firstVersion[one]!
    for (const read of rangeOf(all.firstRead, one)) {
      const source = allowsPhantoms && all.readAt[read]! < 0 ? undefined : sourceOf(read, one)
      if (source !== undefined) reads.add(keys.get(all.readKey[read]!)!, source, all.readAt[read]!)
    }
    reads.endTransaction(at)
  }

  const pick = (column: Int32Array, rows: readonly number[]): Int32Array =>
    Int32Array.from(rows, (row) => column[row]!)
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
