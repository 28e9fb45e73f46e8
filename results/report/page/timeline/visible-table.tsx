/** The operations in the window as a table, for people who cannot see the picture or want to copy from it. */
import { useState } from 'preact/hooks'
import type { OperationView } from '../../proof.ts'
import { formatCount, formatSeconds, pluralize, printableLine } from '../../text.ts'
import { OperationsTable } from '../proof/operations-table.tsx'
import type { PanelProps } from '../run-data.ts'
import { useSettledWindow } from '../view-state.ts'
import { formatEncodedTransaction } from './describe.ts'
import type { Scene } from './scene.ts'

/** The first rows fill the tab. A browser needs over 100 ms to lay out and paint a hundred. */
const ROWS_STEP = 25

export const VisibleTable = ({ data: { scene }, view }: PanelProps) => {
  const window = useSettledWindow(view)
  const [listed, setListed] = useState({ window, rows: ROWS_STEP })
  const rows = listed.window === window ? listed.rows : ROWS_STEP
  if (scene === undefined) return null
  const lanes = scene.rows.map(({ lane }) => scene.index.within(lane, window.from, window.to))
  const total = lanes.reduce((sum, [first, end]) => sum + end - first, 0)
  const range = scene.timeline.isTimed
    ? `from ${formatSeconds(window.from)} to ${formatSeconds(window.to)} s`
    : 'in view'
  return (
    <div class="visible-operations">
      <h2>{`The ${pluralize(total, 'operation')} of the timeline ${range}`}</h2>
      <OperationsTable operations={firstOperations(scene, lanes, rows)} digits={6} view={view} keepsWindow />
      {total > rows ? (
        <p class="quiet">
          {`Only the first ${formatCount(rows)} are listed; zoom in or filter to see others. `}
          <button type="button" onClick={() => setListed({ window, rows: rows + ROWS_STEP })}>
            List more
          </button>
        </p>
      ) : null}
    </div>
  )
}

/**
 * Returns the earliest operations in the window.
 * @param lanes each lane's operations, as a range of `index.places`
 */
const firstOperations = (
  { index, operations, timeline }: Scene,
  lanes: readonly (readonly [first: number, end: number])[],
  count: number,
): readonly OperationView[] =>
  lanes
    .flatMap(([first, end]) => [...index.places.subarray(first, Math.min(end, first + count))])
    .sort((a, b) => a - b)
    .slice(0, count)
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
