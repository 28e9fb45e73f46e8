/** Lists the errors of fail and info operations. Errors that differ only in numbers or IDs share a row. */
import type { ErrorGroup } from '../../errors.ts'
import { formatCount, formatSeconds, printableLine } from '../../text.ts'
import { OutcomeIcon, Table } from '../elements.tsx'
import { OperationButton } from '../proof/operation-button.tsx'
import type { PanelProps } from '../run-data.ts'
import type { View } from '../view-state.ts'

export const Errors = ({ data: { page }, view }: PanelProps) =>
  page.errors.length === 0 ? (
    <p class="quiet">No operation ended with an error.</p>
  ) : (
    <Table
      heads={['f', 'outcome', 'error', 'count', 'first', 'last', ' ']}
      rows={page.errors.map((group) => [
        group.f,
        <>
          <OutcomeIcon outcome={group.outcome} />
          {group.outcome}
        </>,
        <bdi title={group.example}>{group.error}</bdi>,
        formatCount(group.count),
        ...[group.first, group.last].map((operation) => (
          <OperationButton
            view={view}
            index={operation.index}
            text={page.timeline.isTimed ? `${formatSeconds(operation.fromNs)} s` : `#${operation.index}`}
          />
        )),
        <button type="button" onClick={() => showAll(view, group)}>
          Show all
        </button>,
      ])}
    />
  )

/** Filters the timeline by the longest fixed part of the group's error message. */
const showAll = (view: View, { f, outcome, error }: ErrorGroup): void => {
  const [longest = ''] = error.split('…').sort((a, b) => b.length - a.length)
  const query = printableLine(longest.trim(), 80)
  view.setFilter({ f, outcome, ...(query === '' ? {} : { query }) })
}
