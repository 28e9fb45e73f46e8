/** Parts of a history that share no key with the rest, directly or through others. Each can be decided by itself. */
import { FAIL, NONE } from '../../../core/history/history.ts'
import { appendTo, rootOf } from '../../../core/maps.ts'
import type { Transactions } from '../columns.ts'

/**
 * The parts of at most so many transactions, in which some transaction has several keys: where none has, what reads and real time tell
 * of the versions is all that there is. O(micro-operations)
 */
export const partsOf = (
  transactions: Transactions,
  most: number,
): readonly (readonly number[])[] => {
  const { size, first, end, key, keys, outcome } = transactions
  const next = Int32Array.from({ length: keys }, (_, one) => one)
  const root = (one: number): number => rootOf(next, one)
  const hasSeveral = new Uint8Array(keys)
  const partOf = (one: number): number =>
    outcome[one] === FAIL || first[one] === end[one] ? NONE : root(key[first[one]!]!)
  for (let one = 0; one < size; one++) {
    if (partOf(one) === NONE) continue
    for (let at = first[one]! + 1; at < end[one]!; at++) {
      // Nearly always both are known to be of one part.
      if (next[key[at]!] === next[key[first[one]!]!]) continue
      hasSeveral[key[at]!] = 1
      next[root(key[at]!)] = root(key[first[one]!]!)
    }
  }
  for (let one = 0; one < keys; one++) if (hasSeveral[one] === 1) hasSeveral[root(one)] = 1
  const count = new Int32Array(keys)
  for (let one = 0; one < size; one++) if (partOf(one) !== NONE) count[partOf(one)]!++
  const parts = new Map<number, number[]>()
  for (let one = 0; one < size; one++) {
    const part = partOf(one)
    if (part === NONE || hasSeveral[part] === 0 || count[part]! < 2 || count[part]! > most) continue
    appendTo(parts, part, one)
  }
  return [...parts.values()]
}
