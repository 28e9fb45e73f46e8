/**
 * Assigns a number to each version of each register. Only two accesses per key matter to other transactions: the
 * external read (the transaction's first access, if that is a read) and the final write.
 *
 * A version is numbered after the micro-operation that wrote it. A value that was never written is numbered after its
 * first read. The numbers of initial versions follow those of all micro-operations.
 */
import { FAIL, NONE, OK } from '../../../core/history/history.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import { linkMicroOperationsByKey, type SameKeyLinks } from '../chains.ts'
import { READ, type TransactionColumns } from '../columns.ts'
import { WriterIndex } from '../writers.ts'

export interface RegisterVersions extends SameKeyLinks {
  readonly transactions: TransactionColumns
  readonly writers: WriterIndex
  /** The upper bound of version numbers: the count of micro-operations plus the count of registers. */
  readonly size: number
  /**
   * For each micro-operation: the version that it read or wrote. Set only for external reads of committed transactions,
   * and for final writes that did not fail. NONE if the value was written more than once.
   */
  readonly version: Int32Array
  /** 1 for writes of a value that was written to the register several times. */
  readonly ambiguous: Uint8Array
}

/**
 * Finds the version that each external read saw and each final write installed. O(micro-operations)
 * @throws LimitExceededError
 */
export const findRegisterVersions = (transactions: TransactionColumns, meter: ResourceMeter): RegisterVersions => {
  const { size, first, end, kind, key, value, owner, outcome, keys } = transactions
  const { initial } = transactions.encodedInitials
  const writers = new WriterIndex(transactions)
  const chains = linkMicroOperationsByKey(transactions)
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
export const keyOfVersion = ({ transactions }: RegisterVersions, version: number): number => {
  const { owner, key } = transactions
  return version < owner.length ? key[version]! : version - owner.length
}

/** The code of the value of a version. */
export const codeOfVersion = ({ transactions }: RegisterVersions, version: number): number =>
  version < transactions.owner.length
    ? transactions.value[version]!
    : transactions.encodedInitials.initial[version - transactions.owner.length]!

/** The transaction whose final write is this version, or NONE. */
export const findVersionWriter = ({ transactions, version: versions }: RegisterVersions, version: number): number =>
  version < versions.length && versions[version] === version && transactions.kind[version] !== READ
    ? transactions.owner[version]!
    : NONE

/**
 * Calls `visit` for each register that a transaction accessed, with the version that it read first (`found`) and the
 * version that it wrote last (`left`). If it only read or only wrote, both are that one version. Quadratic in the
 * transaction's length.
 */
export const forEachVersionAccess = (
  versions: RegisterVersions,
  transaction: number,
  visit: (found: number, left: number) => void,
): void => {
  const { transactions, version, previous } = versions
  const { first, end, kind } = transactions
  for (let at = end[transaction]! - 1; at >= first[transaction]!; at--) {
    const left = version[at]!
    if (left === NONE) continue
    if (kind[at] === READ) {
      if (!isFollowedByWrite(versions, at)) visit(left, left)
      continue
    }
    let before = previous[at]!
    while (before !== NONE && previous[before] !== NONE) before = previous[before]!
    const found = before === NONE || kind[before] !== READ ? NONE : version[before]!
    visit(found === NONE ? left : found, left)
  }
}

/** Whether the reading transaction later writes the same register. */
const isFollowedByWrite = ({ transactions, version }: RegisterVersions, read: number): boolean => {
  const { owner, end, key, kind } = transactions
  for (let at = read + 1; at < end[owner[read]!]!; at++)
    if (key[at] === key[read] && kind[at] !== READ && version[at] !== NONE) return true
  return false
}
