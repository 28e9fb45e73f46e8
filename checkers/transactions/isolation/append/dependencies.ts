/**
 * Builds the dependency graph of a list-append history (Kingsbury and Alvaro, Elle, VLDB 2020):
 * - ww: from the writer of an element to the writer of the next one;
 * - wr: from the writer of a read's last element to the reader;
 * - rw: from a reader to the writer of the first element that it missed.
 *
 * Example: T1 appends 1, T2 appends 2, and the longest read is [1 2]. If T3 reads [1], the edges include T1 -ww-> T2,
 * T1 -wr-> T3 and T3 -rw-> T2. Only the reads of ok transactions count.
 */
import { FAIL, NONE } from '../../../core/history/history.ts'
import { EdgeList } from '../../../shared/graph.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import { RW, WR, WW } from '../../../shared/relations.ts'
import { addAllPairEdges } from '../ranges.ts'
import { forEachAppend, forEachRead, isUnread, itemAfter, type ListVersionOrders, lastElement } from './versions.ts'

/**
 * Builds the ww, wr and rw edges between the transactions. O(micro-operations + elements)
 * @throws LimitExceededError
 */
export const buildAppendDependencies = (versions: ListVersionOrders, meter: ResourceMeter): EdgeList => {
  const { transactions, writers, begin, following, end, ambiguous, item } = versions
  const { keys, key, owner, outcome } = transactions
  const edges = new EdgeList(transactions.size)
  // For each key with appends that no read saw: the writers of those appends, and the readers that saw all other
  // appends.
  const unread = new Map<number, { readonly by: Set<number>; readonly readers: Set<number> }>()
  forEachAppend(transactions, (append, writer) => {
    if (!isUnread(versions, append) || outcome[writer] === FAIL) return
    const known = unread.get(key[append]!) ?? { by: new Set(), readers: new Set() }
    unread.set(key[append]!, known)
    known.by.add(writer)
  })
  for (let list = 0; list < keys; list++) {
    let before = NONE
    for (let at = begin[list]!; at < end[list]!; at++) {
      const append = following[at]!
      if (append === NONE) break
      if (append === before) continue
      if (before !== NONE) edges.add(owner[before]!, owner[append]!, WW)
      before = append
    }
    if (before === NONE) continue
    for (const writer of unread.get(list)?.by ?? []) edges.add(owner[before]!, writer, WW)
  }
  forEachRead(transactions, (read, reader, length) => {
    meter.step()
    const list = key[read]!
    const next = itemAfter(versions, read, length)
    if (length > 0) {
      const known = next === NONE ? NONE : following[next - 1]!
      const append =
        known !== NONE && item[known] === next - 1 ? known : writers.of(list, lastElement(transactions, read, length))
      if (append !== NONE && ambiguous[append] === 0 && outcome[owner[append]!] !== FAIL)
        edges.add(owner[append]!, reader, WR)
    }
    if (next === NONE) return
    const after = next < end[list]! ? following[next]! : NONE
    if (after !== NONE) edges.add(reader, owner[after]!, RW)
    else unread.get(list)?.readers.add(reader)
  })
  for (const { readers, by } of unread.values()) addAllPairEdges(edges, [...readers], [...by], RW)
  return edges
}
