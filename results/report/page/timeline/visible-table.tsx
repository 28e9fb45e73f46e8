/** The operations in the window as a table, for people who cannot see the picture or want to copy from it. */
import { useState } from 'preact/hooks'
import type { OperationView } from '../../proof.ts'
import { formatCount, formatSeconds, printableLine } from '../../text.ts'
import { OperationsTable } from '../proof/operations-table.tsx'
import { useSettledWindow, type View } from '../view-state.ts'
import { formatEncodedTransaction } from './describe.ts'
import type { Scene } from './scene.ts'

const ROWS_MAX = 100

export const VisibleTable = ({ scene, view }: { readonly scene: Scene; readonly view: View }) => {
  const [isOpen, setOpen] = useState(false)
  const window = useSettledWindow(view)
  const lanes = scene.rows.map(({ lane }) => scene.index.within(lane, window.from, window.to))
  const total = lanes.reduce((sum, [first, end]) => sum + end - first, 0)
  const range = scene.timeline.isTimed
    ? `from ${formatSeconds(window.from)} to ${formatSeconds(window.to)} s`
    : 'in view'
  return (
    <details class="visible-operations" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{`Table of the ${formatCount(total)} operations ${range}`}</summary>
      {isOpen ? <OperationsTable operations={firstOperations(scene, lanes)} digits={6} view={view} /> : null}
      {isOpen && total > ROWS_MAX ? (
        <p class="quiet">{`Only the first ${ROWS_MAX} are listed; zoom in or filter to see others.`}</p>
      ) : null}
    </details>
  )
}

/**
 * Returns the earliest operations in the window.
 * @param lanes each lane's operations, as a range of `index.places`
 */
const firstOperations = (
  { index, operations, timeline }: Scene,
  lanes: readonly (readonly [first: number, end: number])[],
): readonly OperationView[] =>
  lanes
    .flatMap(([first, end]) => [...index.places.subarray(first, Math.min(end, first + ROWS_MAX))])
    .sort((a, b) => a - b)
    .slice(0, ROWS_MAX)
    .map((place) => {
      const { from, to, input, output, f, key, node, error, ...facts } = operations.facts(place)
      const answer = output === '' || output === input ? '' : ` → ${printableLine(output, 80)}`
      return {
        ...facts,
        f: printableLine(f, 40),
        key: printableLine(key, 40),
        node: printableLine(node, 40),
        error: printableLine(error, 80),
        value: formatEncodedTransaction(input, output) ?? `${printableLine(input, 80)}${answer}`,
        isTimed: timeline.isTimed,
        fromNs: from,
        toNs: to,
      }
    })
