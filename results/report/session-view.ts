/**
 * The sessions in a proof that violates a session guarantee (read your writes, monotonic reads and writes, writes
 * follow reads): for each process, its own operations in their order, those of the proof among them.
 */
import { type History, INVOKE } from '../../checkers/core/history/history.ts'
import { operationView, type Proof } from './proof.ts'

const SESSIONS_MAX = 4
const OPERATIONS_MAX = 24
const WIDTH = 80

/** None for a proof that does not rest on the order of a process. O(events). */
export const sessionViews = (history: History, { anomaly, operations }: Proof) => {
  if (!anomaly.edges?.some(({ relation }) => relation === 'process')) return []
  const sessions = new Map<number, number[]>()
  for (const { process, index } of operations)
    sessions.set(process, [...(sessions.get(process) ?? []), index])
  return [...sessions]
    .filter(([, inProof]) => inProof.length > 1)
    .slice(0, SESSIONS_MAX)
    .map(([process, inProof]) => sessionView(history, process, inProof))
}

const sessionView = (history: History, process: number, inProof: readonly number[]) => {
  const { columns } = history
  const positions: number[] = []
  for (let position = 0; position < history.length; position++)
    if (columns.process[position] === process && columns.type[position] === INVOKE)
      positions.push(position)
  const marks = inProof.map((index) =>
    positions.findIndex((position) => columns.index[position] === index),
  )
  const first = Math.max(0, Math.min(...marks) - 2)
  const around = positions.slice(first, Math.max(...marks) + 3)
  // Of a long session, only operations near those of the proof are shown.
  const reach = Math.max(1, Math.floor(OPERATIONS_MAX / marks.length / 2) - 1)
  const isNear = (_: number, at: number) =>
    around.length <= OPERATIONS_MAX || marks.some((mark) => Math.abs(mark - first - at) <= reach)
  const shown = around.filter(isNear)
  return {
    /** The `index` of the operations that belong to the proof. */
    process,
    inProof,
    /** How many operations between those shown were left out. */
    omitted: around.length - shown.length,
    operations: shown.map((position) => operationView(history.operation(position), WIDTH)),
  }
}
