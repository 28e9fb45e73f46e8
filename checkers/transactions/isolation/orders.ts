/**
 * Adds process order and real-time order to the dependency graph.
 *
 * Real-time order can have O(n²) pairs. Instead, each ok transaction gets a helper node for its completion time. That
 * node links to the next helper node and to the transactions invoked between the two, so 3n edges are enough.
 */
import { FAIL, NONE, OK } from '../../core/history/history.ts'
import type { EdgeList } from '../../shared/graph.ts'
import { PASS, PROCESS, REALTIME } from '../../shared/relations.ts'
import type { TransactionColumns } from './columns.ts'

/** Links each transaction to the next one of its process, skipping failed ones. O(transactions) */
export const addProcessOrder = ({ size, process, outcome }: TransactionColumns, edges: EdgeList): void => {
  const last = new Map<number, number>()
  for (let one = 0; one < size; one++) {
    if (outcome[one] === FAIL) continue
    const before = last.get(process[one]!)
    if (before !== undefined) edges.add(before, one, PROCESS)
    last.set(process[one]!, one)
  }
}

/** Adds a path from each ok transaction to every transaction invoked after it completed. O(events) */
export const addRealtimeOrder = (
  { size, history, outcome, invoked, completed }: TransactionColumns,
  edges: EdgeList,
): void => {
  const endedAt = new Int32Array(history.length).fill(NONE)
  for (let one = 0; one < size; one++) if (outcome[one] === OK) endedAt[completed[one]!] = one
  let moment = NONE
  for (let position = 0, begun = 0; position < history.length; position++) {
    if (begun < size && invoked[begun] === position) {
      if (moment !== NONE) edges.add(moment, begun, PASS)
      begun++
    }
    const ended = endedAt[position]!
    if (ended === NONE) continue
    const next = edges.node()
    edges.add(ended, next, REALTIME)
    if (moment !== NONE) edges.add(moment, next, PASS)
    moment = next
  }
}

/** Whether `from` completed ok before `to` was invoked. */
export const precedesInRealTime = (
  { outcome, completed, invoked }: TransactionColumns,
  from: number,
  to: number,
): boolean => outcome[from] === OK && completed[from]! < invoked[to]!
