/**
 * Shows the sessions behind a violated session guarantee (read your writes, monotonic reads, monotonic writes, writes
 * follow reads). Each view lists one process's operations in order and marks those in the proof.
 */
import { type History, INVOKE } from '../../checkers/core/history/history.ts'
import { appendTo } from '../../checkers/core/maps.ts'
import type { Cuts } from './cuts.ts'
import { operationView, type Proof } from './proof.ts'
import { printableLine } from './text.ts'

const SESSIONS_MAX = 4
const OPERATIONS_MAX = 24
const WIDTH = 80

/** Returns no sessions unless the proof has a process-order edge. O(events). */
export const buildSessionViews = (history: History, { anomaly, operations }: Proof, cuts: Cuts) => {
  if (!anomaly.edges?.some(({ relation }) => relation === 'process')) return []
  const sessions = new Map<number, number[]>()
  for (const { process, index } of operations) appendTo(sessions, process, index)
  const involved = [...sessions].filter(([, inProof]) => inProof.length > 1)
  return cuts
    .keep(involved, SESSIONS_MAX, `sessions that prove ${printableLine(anomaly.type, 60)}`, 'proof')
    .map(([process, inProof]) => sessionView(history, process, inProof))
}

const sessionView = (history: History, process: number, inProof: readonly number[]) => {
  const { columns } = history
  const positions: number[] = []
  for (let position = 0; position < history.length; position++)
    if (columns.process[position] === process && columns.type[position] === INVOKE) positions.push(position)
  const marks = inProof.map((index) => positions.findIndex((position) => columns.index[position] === index))
  const first = Math.max(0, Math.min(...marks) - 2)
  const around = positions.slice(first, Math.max(...marks) + 3)
  // In a long session, show only the operations near the proof's.
  const reach = Math.max(1, Math.floor(OPERATIONS_MAX / marks.length / 2) - 1)
  const isNear = (_: number, at: number) =>
    around.length <= OPERATIONS_MAX || marks.some((mark) => Math.abs(mark - first - at) <= reach)
  const shown = around.filter(isNear)
  return {
    process,
    /** The `index` of the operations that belong to the proof. */
    inProof,
    /** How many operations between those shown were left out. */
    omitted: around.length - shown.length,
    operations: shown.map((position) => operationView(history, history.operation(position), WIDTH)),
  }
}
