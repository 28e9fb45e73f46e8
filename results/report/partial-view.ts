/**
 * The longest order of a key's operations that a checker found: the last operations with the state after each, the
 * operation that cannot follow, and the others that had begun by then.
 */
import type { History } from '../../checkers/core/history/history.ts'
import type { LongestPrefix } from '../../checkers/strong-consistency/linearizable/longest-prefix.ts'
import { type OperationView, operationAt, operationView } from './proof.ts'
import { line } from './text.ts'

export type PartialView = NonNullable<ReturnType<typeof partialView>>

const STEPS_MAX = 60
const PENDING_MAX = 40
const WIDTH = 120

/** Undefined if the history does not have the operation that is stuck. */
export const partialView = (history: History, partial: LongestPrefix) => {
  const view = (index: number): readonly OperationView[] => {
    const operation = operationAt(history, index)
    return operation === undefined ? [] : [operationView(operation, WIDTH)]
  }
  const [stuck] = view(partial.stuck)
  if (stuck === undefined) return undefined
  const { ops, states } = partial
  const order = ops.slice(-STEPS_MAX)
  const others = partial.pending.filter((index) => index !== partial.stuck)
  return {
    /** Empty for an object without keys. */
    key: partial.key === undefined ? '' : line(String(partial.key), 60),
    /** How many operations come in the order before those shown. */
    before: (partial.before ?? 0) + ops.length - order.length,
    // The states are those after the last operations.
    steps: order.flatMap((index, at) => {
      const state = line(states[states.length - order.length + at] ?? '', WIDTH)
      return view(index).map((operation) => ({ operation, state }))
    }),
    stuck,
    /** Some of the operations that had begun by then and have no place in the order either. */
    pending: others.slice(0, PENDING_MAX).flatMap(view),
    pendingTotal: others.length,
  }
}
