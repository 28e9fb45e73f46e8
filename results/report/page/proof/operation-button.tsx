/** Shows an operation on the timeline. */
import type { View } from '../view-state.ts'

interface OperationPlace {
  readonly index: number
  readonly fromNs: number
  /** The completion time. Undefined if the operation never completed. */
  readonly toNs?: number | undefined
}

/** Selects an operation, and moves the window if the operation is not in it. */
export const showOperation = (view: View, { index, fromNs, toNs = fromNs }: OperationPlace): void => {
  view.select(index)
  const { from, to } = view.state.window
  if (fromNs >= from && toNs <= to) return
  const margin = Math.max(to - from, toNs - fromNs) / 2
  view.setWindow({ from: fromNs - margin, to: toNs + margin })
}

interface OperationButtonProps extends OperationPlace {
  readonly view: View
  /** The button's label. Defaults to `#index`. */
  readonly text?: string
}

export const OperationButton = ({ view, text, ...operation }: OperationButtonProps) => (
  <button
    type="button"
    class="operation"
    title="Show this operation on the timeline"
    onClick={() => showOperation(view, operation)}
  >
    {text ?? `#${operation.index}`}
  </button>
)
