/** A button in a table that selects an operation. */
import { SelectButton } from '../selection.tsx'
import type { View } from '../view-state.ts'

interface OperationButtonProps {
  readonly view: View
  readonly index: number
  /** The button's label. Defaults to `#index`. */
  readonly text?: string
  readonly keepsWindow?: boolean | undefined
}

export const OperationButton = ({ view, index, text, keepsWindow }: OperationButtonProps) => (
  <SelectButton class="operation" view={view} selection={{ op: index }} keepsWindow={keepsWindow}>
    {text ?? `#${index}`}
  </SelectButton>
)
