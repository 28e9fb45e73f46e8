/**
 * Finds lost updates, where two transactions read the same version of a list and both append to it (P4 in Berenson et
 * al. 1995), and dirty updates, where a committed append follows an aborted one.
 */
import { FAIL, NONE, OK } from '../../../core/history/history.ts'
import type { AnomalyTally } from '../anomaly-tally.ts'
import { READ } from '../columns.ts'
import { formatKey, formatRead, formatValue, operation, toInvocationIndexes } from '../describe.ts'
import { forEachAppend, itemAfter, type ListVersionOrders } from './versions.ts'

/**
 * Adds a `lost-update` anomaly whenever two committed transactions read the same list and then append to it.
 * O(micro-operations)
 */
export const findLostUpdates = (versions: ListVersionOrders, tally: AnomalyTally): void => {
  const { transactions, end, following, item } = versions
  const { key, length, outcome, keys } = transactions
  // For each version of a list: the first read of that version whose transaction then appended to the list. A version
  // is identified by the position of the next element. The final version has no next element, so it is stored by key.
  const updaterRead = new Int32Array(following.length).fill(NONE)
  const updaterReadOfLast = new Int32Array(keys).fill(NONE)
  forEachAppend(transactions, (append, writer) => {
    if (outcome[writer] !== OK) return
    const read = findReadBeforeAppend(versions, append)
    if (read === NONE) return
    const elements = Math.max(0, length[read]!)
    const next = itemAfter(versions, read, elements)
    // If the read already contains this append, it is a future read and not a lost update.
    if (next === NONE || (item[append] !== NONE && item[append]! < next)) return
    const last = next === end[key[read]!]
    const first = last ? updaterReadOfLast[key[read]!]! : updaterRead[next]!
    if (first === NONE) {
      if (last) updaterReadOfLast[key[read]!] = read
      else updaterRead[next] = read
      return
    }
    const other = transactions.owner[first]!
    tally.add('lost-update', () => ({
      summary:
        `${operation(transactions, other)} and ${operation(transactions, writer)} both read ` +
        `${formatKey(transactions, key[read]!)} = ${formatRead(transactions, read)} and appended to it`,
      ops: toInvocationIndexes(transactions, [other, writer]),
    }))
  })
}

/**
 * Returns the first read of `append`'s key in the same transaction. NONE if there is no such read before `append`, or
 * if the transaction already appended to the key.
 */
const findReadBeforeAppend = ({ transactions, previous }: ListVersionOrders, append: number): number => {
  let first = NONE
  for (let at = previous[append]!; at !== NONE; at = previous[at]!) {
    if (transactions.kind[at] !== READ) return NONE
    first = at
  }
  return first
}

/**
 * Adds a `dirty-update` anomaly for each committed append that follows an aborted one. O(micro-operations + elements)
 */
export const findDirtyUpdates = (versions: ListVersionOrders, tally: AnomalyTally): void => {
  const { transactions, item } = versions
  const { outcome, key } = transactions
  const keys = new Set<number>()
  forEachAppend(transactions, (append, writer) => {
    if (outcome[writer] === FAIL && item[append] !== NONE) keys.add(key[append]!)
  })
  for (const one of keys) findDirtyUpdatesOfKey(versions, one, tally)
}

const findDirtyUpdatesOfKey = (versions: ListVersionOrders, key: number, tally: AnomalyTally): void => {
  const { transactions, begin, end, item, writers, longest } = versions
  const { outcome, owner, names, value } = transactions
  let failed = NONE
  for (let at = begin[key]!; at < end[key]!; at++) {
    const append = writers.of(key, names.lists.items[at]!)
    if (append === NONE || item[append] !== at) continue
    const writer = owner[append]!
    if (outcome[writer] === FAIL) failed = append
    if (outcome[writer] !== OK) continue
    if (failed !== NONE) {
      const [dirty, reader] = [failed, owner[longest[key]!]!]
      tally.add('dirty-update', () => ({
        summary:
          `${operation(transactions, writer)} appended ${formatValue(transactions, value[append]!)} to ` +
          `${formatKey(transactions, key)} behind ${formatValue(transactions, value[dirty]!)}, ` +
          `which ${operation(transactions, owner[dirty]!)} appended and failed: ` +
          `${operation(transactions, reader)} read ${formatRead(transactions, longest[key]!)}`,
        ops: toInvocationIndexes(transactions, [owner[dirty]!, writer, reader]),
      }))
    }
    failed = NONE
  }
}
