/** Locates the selection in the run, and provides the button with which every panel selects something. */
import type { ComponentChildren } from 'preact'
import { NONE, type Operations } from '../operations/operations.ts'
import type { TimelineData } from '../render/page-data.ts'
import type { FaultView } from '../run-events.ts'
import { type Locate, type Selection, useIsSelected, type View } from './view-state.ts'

export const findFault = ({ faults }: TimelineData, { fault }: Selection): FaultView | undefined =>
  fault === undefined ? undefined : faults.find(({ name }) => name === fault)

/** Returns the row of the selected operation, or NONE. */
export const findPlace = (operations: Operations | undefined, { op }: Selection): number =>
  op === undefined || operations === undefined ? NONE : operations.findRow(op)

export const createLocator =
  (timeline: TimelineData, operations: Operations | undefined): Locate =>
  (selection) => {
    const fault = findFault(timeline, selection)
    if (fault !== undefined) return { from: fault.actedNs, to: Math.max(fault.actedNs, fault.toNs) }
    const place = findPlace(operations, selection)
    if (place === NONE) return undefined
    const [from, to] = [operations!.columns.from[place]!, operations!.columns.to[place]!]
    return { from, to: Number.isFinite(to) ? to : from }
  }

interface SelectButtonProps {
  readonly view: View
  readonly selection: Selection
  /** For a list of what is in the window, which a zoom would change under the pointer. */
  readonly keepsWindow?: boolean | undefined
  readonly class?: string
  readonly children: ComponentChildren
}

/** Shows an operation, a fault or a moment in all panes. It is marked for as long as that is selected. */
export const SelectButton = ({ view, selection, keepsWindow, ...rest }: SelectButtonProps) => (
  <button
    {...rest}
    type="button"
    aria-current={useIsSelected(view, selection)}
    onClick={() => view[keepsWindow ? 'select' : 'show'](selection)}
  />
)

interface SelectLinkProps extends Omit<SelectButtonProps, 'selection' | 'keepsWindow'> {
  readonly op: number
  readonly 'aria-label': string
}

/** The same for an operation in a drawing, because SVG has no buttons. */
export const SelectLink = ({ view, op, ...rest }: SelectLinkProps) => (
  <a
    {...rest}
    href={`#op=${op}`}
    aria-current={useIsSelected(view, { op })}
    onClick={(event) => {
      event.preventDefault()
      view.show({ op })
    }}
  />
)
