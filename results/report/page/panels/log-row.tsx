/** A line of a node's log: its time, the node, and the text as it was printed. */
import './log-row.css'
import type { LogLine } from '../../log-excerpt.ts'
import { formatSeconds, pluralize } from '../../text.ts'
import { SelectButton } from '../selection.tsx'
import type { View } from '../view-state.ts'

interface LogRowProps extends LogLine {
  /** How many of this node's lines were omitted just before this one. */
  readonly omitted?: number
  /** Whether the line falls within the selection. */
  readonly isDuring?: boolean
  /** With a view, a click on the time selects that moment. */
  readonly view?: View
}

export const LogRow = ({ node, at, text, trouble, omitted = 0, isDuring, view }: LogRowProps) => (
  <>
    {omitted > 0 ? <div class="log-mark quiet">{`… ${pluralize(omitted, 'line')} of ${node} left out`}</div> : null}
    <div class={`log-line${trouble ? ' trouble' : ''}${isDuring ? ' during' : ''}`}>
      {at === undefined || view === undefined ? (
        <span class="log-time">{at === undefined ? '' : `${formatSeconds(at)} s`}</span>
      ) : (
        <SelectButton class="log-time" view={view} selection={{ at: Math.round(at) }}>
          {`${formatSeconds(at)} s`}
        </SelectButton>
      )}
      <bdi class="log-node">{node}</bdi>
      <bdi class="log-text">
        {trouble ? <strong title="error or warning">! </strong> : null}
        {text}
      </bdi>
    </div>
  </>
)
