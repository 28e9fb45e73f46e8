/** Operations in a table, each with a button that selects it. */
import { formatOperationCells, type OperationView, operationHeaders } from '../../proof.ts'
import { OutcomeIcon, Table } from '../elements.tsx'
import type { View } from '../view-state.ts'
import { OperationButton } from './operation-button.tsx'

interface OperationsTableProps {
  readonly operations: readonly OperationView[]
  /** The number of decimal places for times in seconds. */
  readonly digits: number
  readonly view: View
  /** A column after the outcome: its name, and its text for each operation. */
  readonly extra?: { readonly name: string; readonly texts: readonly string[] }
  /** The operations to highlight, by `index`. */
  readonly marked?: readonly number[]
  readonly keepsWindow?: boolean
}

const OUTCOME = operationHeaders.indexOf('outcome')

export const OperationsTable = (props: OperationsTableProps) => {
  const { operations, digits, view, extra, marked, keepsWindow } = props
  return (
    <Table
      heads={['operation', ...operationHeaders.toSpliced(OUTCOME + 1, 0, extra?.name ?? '')]}
      rowClass={(row) => (marked?.includes(operations[row]!.index) ? 'marked' : '')}
      rows={operations.map((operation, row) => {
        const cells = formatOperationCells(operation, digits)
        return [
          <OperationButton view={view} index={operation.index} keepsWindow={keepsWindow} />,
          ...cells.slice(0, OUTCOME),
          <>
            <OutcomeIcon outcome={operation.outcome} />
            <bdi>{cells[OUTCOME]}</bdi>
          </>,
          extra?.texts[row] ?? '',
          ...cells.slice(OUTCOME + 1),
        ]
      })}
    />
  )
}
