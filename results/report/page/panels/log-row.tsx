/** A line of a node's log: its time, the node, and the text as it was printed. */
import './log-row.css'
import type { LogLine } from '../../log-excerpt.ts'
import { formatSeconds, pluralize } from '../../text.ts'

interface LogRowProps extends LogLine {
  /** How many of this node's lines were omitted just before this one. */
  readonly omitted?: number
  /** Called when the time is clicked. */
  readonly onTime?: (at: number) => void
}

export const LogRow = ({ node, at, text, trouble, omitted = 0, onTime }: LogRowProps) => (
  <>
    {omitted > 0 ? <div class="log-mark quiet">{`… ${pluralize(omitted, 'line')} of ${node} left out`}</div> : null}
    <div class={trouble ? 'log-line trouble' : 'log-line'}>
      {at === undefined || onTime === undefined ? (
        <span class="log-time">{at === undefined ? '' : `${formatSeconds(at)} s`}</span>
      ) : (
        <button type="button" class="log-time" title="Show this moment" onClick={() => onTime(at)}>
          {`${formatSeconds(at)} s`}
        </button>
      )}
      <bdi class="log-node">{node}</bdi>
      <bdi class="log-text">
        {trouble ? <strong title="error or warning">! </strong> : null}
        {text}
      </bdi>
    </div>
  </>
)
