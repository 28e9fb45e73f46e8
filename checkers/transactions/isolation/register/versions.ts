/**
 * Identifies the register versions that transactions exchange. Per key, a transaction has at most one external read (its
 * first access, if that is a read) and one final write. It "finds" the first of these versions and "leaves" the last.
 *
 * A version's number is the micro-operation that wrote it, or for a garbage value the first one that read it. The initial
 * versions are numbered after all micro-operations.
 */
import { FAIL, NONE, OK } from '../../../core/history/history.ts'
import type { Meter } from '../../../shared/limits.ts'
import { type Chains, chainsOf } from '../chains.ts'
import { READ, type Transactions } from '../columns.ts'
import { Writers } from '../writers.ts'

export interface Versions extends Chains {
  readonly transactions: Transactions
  readonly writers: Writers
  /** The number of version numbers: one per micro-operation, plus one per register. */
  readonly size: number
  /**
   * By micro-operation: the version of an external read by an ok transaction, or of a final write by a transaction that did
   * not fail. NONE for all others, and for values that were written more than once.
   */
  readonly version: Int32Array
  /** 1 for writes of a value that was written to the register several times. */
  readonly ambiguous: Uint8Array
}

/** O(micro-operations) @throws OutOfLimits */
export const versionsOf = (transactions: Transactions, meter: Meter): Versions => {
  const { size, first, end, kind, key, value, owner, outcome, keys } = transactions
  const { initial } = transactions.beginning
  const writers = new Writers(transactions)
  const chains = chainsOf(transactions)
  const ambiguous = writers.ambiguous()
  meter.hold(writers.bytes + owner.length * 14)
  const version = new Int32Array(owner.length).fill(NONE)
  const garbage = new Map<number, Map<number, number>>()
  const unwritten = (read: number): number => {
    const known = garbage.get(key[read]!) ?? new Map<number, number>()
    garbage.set(key[read]!, known)
    const before = known.get(value[read]!)
    if (before === undefined) known.set(value[read]!, read)
    return before ?? read
  }
  const read = (at: number): number => {
    const writer = writers.of(key[at]!, value[at]!)
    if (writer !== NONE && ambiguous[writer] === 1) return NONE
    if (value[at] === initial[key[at]!]) return owner.length + key[at]!
    return writer === NONE ? unwritten(at) : writer
  }
  for (let one = 0; one < size; one++) {
    if (outcome[one] === FAIL) continue
    for (let at = first[one]!; at < end[one]!; at++) {
      meter.step()
      if (kind[at] === READ) {
        if (outcome[one] === OK && chains.previous[at] === NONE) version[at] = read(at)
      } else if (chains.intermediate[at] === 0 && ambiguous[at] === 0) version[at] = at
    }
  }
  return { ...chains, transactions, writers, ambiguous, version, size: owner.length + keys }
}

/** The register of a version. */
export const keyOfVersion = ({ transactions }: Versions, version: number): number => {
  const { owner, key } = transactions
  return version < owner.length ? key[version]! : version - owner.length
}

/** The code of the value of a version. */
export const codeOfVersion = ({ transactions }: Versions, version: number): number =>
  version < transactions.owner.length
    ? transactions.value[version]!
    : transactions.beginning.initial[version - transactions.owner.length]!

/** The transaction whose final write is this version, or NONE. */
export const writerOf = ({ transactions, version: versions }: Versions, version: number): number =>
  version < versions.length && versions[version] === version && transactions.kind[version] !== READ
    ? transactions.owner[version]!
    : NONE

/**
 * For each register of a transaction, visits the version that it found and the version that it left. They are equal if it
 * only read or only wrote the register. Quadratic in the transaction's micro-operations.
 */
export const eachInteraction = (
  versions: Versions,
  transaction: number,
  visit: (found: number, left: number) => void,
): void => {
  const { transactions, version, previous } = versions
  const { first, end, kind } = transactions
  for (let at = end[transaction]! - 1; at >= first[transaction]!; at--) {
    const left = version[at]!
    if (left === NONE) continue
    if (kind[at] === READ) {
      if (!isFollowed(versions, at)) visit(left, left)
      continue
    }
    let before = previous[at]!
    while (before !== NONE && previous[before] !== NONE) before = previous[before]!
    const found = before === NONE || kind[before] !== READ ? NONE : version[before]!
    visit(found === NONE ? left : found, left)
  }
}

/** Whether the transaction later writes the same register. If so, `eachInteraction` visits the read with that write. */
const isFollowed = ({ transactions, version }: Versions, read: number): boolean => {
  const { owner, end, key, kind } = transactions
  for (let at = read + 1; at < end[owner[read]!]!; at++)
    if (key[at] === key[read] && kind[at] !== READ && version[at] !== NONE) return true
  return false
}
