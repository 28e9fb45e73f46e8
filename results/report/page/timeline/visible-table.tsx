/** The operations in the window as a table, for people who cannot see the picture or want to copy from it. */
import type { OperationView } from '../../proof.ts'
import { formatSeconds, pluralize, printableLine } from '../../text.ts'
import { OperationsTable } from '../proof/operations-table.tsx'
import type { PanelProps } from '../run-data.ts'
import { useSettledWindow } from '../view-state.ts'
import { formatEncodedTransaction } from './describe.ts'
import type { Scene } from './scene.ts'

const ROWS_MAX = 100

export const VisibleTable = ({ data: { scene }, view }: PanelProps) => {
  const window = useSettledWindow(view)
  if (scene === undefined) return null
  const lanes = scene.rows.map(({ lane }) => scene.index.within(lane, window.from, window.to))
  const total = lanes.reduce((sum, [first, end]) => sum + end - first, 0)
  const range = scene.timeline.isTimed
    ? `from ${formatSeconds(window.from)} to ${formatSeconds(window.to)} s`
    : 'in view'
  return (
    <div class="visible-operations">
      <h2>{`The ${pluralize(total, 'operation')} of the timeline ${range}`}</h2>
      {total > ROWS_MAX ? (
        <p class="quiet">{`Only the first ${ROWS_MAX} are listed; zoom in or filter to see others.`}</p>
      ) : null}
      <OperationsTable operations={firstOperations(scene, lanes)} digits={6} view={view} keepsWindow />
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
