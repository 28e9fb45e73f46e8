/**
 * Prepares the longest linearizable prefix that the checker found for a key: its last operations with the state after
 * each, the operation that cannot be linearized, and the other pending operations.
 */
import type { History } from '../../checkers/core/history/history.ts'
import type { LongestPrefix } from '../../checkers/strong-consistency/linearizable/longest-prefix.ts'
import { type OperationView, operationAt, operationView } from './proof.ts'
import { printableLine } from './text.ts'

export type PrefixView = NonNullable<ReturnType<typeof buildPrefixView>>

const STEPS_MAX = 60
const PENDING_MAX = 40
const WIDTH = 120

/**
 * Prepares a linearizable prefix for display. Returns undefined if `partial.stuck` is not an operation of the history.
 */
export const buildPrefixView = (history: History, partial: LongestPrefix) => {
  const view = (index: number): readonly OperationView[] => {
    const operation = operationAt(history, index)
    return operation === undefined ? [] : [operationView(history, operation, WIDTH)]
  }
  const [stuck] = view(partial.stuck)
  if (stuck === undefined) return undefined
  const { ops, states } = partial
  const order = ops.slice(-STEPS_MAX)
  const others = partial.pending.filter((index) => index !== partial.stuck)
  return {
    /** The key as text, or '' if the workload has no keys. */
    key: partial.key === undefined ? '' : printableLine(String(partial.key), 60),
    /** How many operations of the prefix precede the ones shown. */
    before: (partial.before ?? 0) + ops.length - order.length,
    // `states` covers only the end of the prefix, so align the two lists at their ends.
    steps: order.flatMap((index, at) => {
      const state = printableLine(states[states.length - order.length + at] ?? '', WIDTH)
      return view(index).map((operation) => ({ operation, state }))
    }),
    stuck,
    /** Up to `PENDING_MAX` other operations that had been invoked but are not in the prefix. */
    pending: others.slice(0, PENDING_MAX).flatMap(view),
    pendingTotal: others.length,
  }
}
