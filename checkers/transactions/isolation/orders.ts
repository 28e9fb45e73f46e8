/**
 * The orders of transactions by process and by real time. Each committed transaction has a node for the moment at
 * which it ended, which leads to the next such node and to the transactions invoked before that one. So n
 * transactions need 3 n edges at most.
 */
import { FAIL, NONE, OK } from '../../core/history/history.ts'
import type { Edges } from '../../shared/graph.ts'
import { PASS, PROCESS, REALTIME } from '../../shared/relations.ts'
import type { Transactions } from './columns.ts'

/** Each transaction before the next one of its process. O(transactions) */
export const addProcessOrder = ({ size, process, outcome }: Transactions, edges: Edges): void => {
  const last = new Map<number, number>()
  for (let one = 0; one < size; one++) {
    if (outcome[one] === FAIL) continue
    const before = last.get(process[one]!)
    if (before !== undefined) edges.add(before, one, PROCESS)
    last.set(process[one]!, one)
  }
}

/** Each transaction before those that began after its end. O(events) */
export const addRealtimeOrder = (
  { size, history, outcome, invoked, completed }: Transactions,
  edges: Edges,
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

/** Whether a transaction had ended before another one began. */
export const precedes = (
  { outcome, completed, invoked }: Transactions,
  from: number,
  to: number,
): boolean => outcome[from] === OK && completed[from]! < invoked[to]!
