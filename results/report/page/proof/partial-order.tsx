/**
 * Shows the longest linearizable prefix, the state after each operation, and the operation that cannot be linearized.
 */
import { describeCut } from '../../cuts.ts'
import type { PrefixView } from '../../partial-view.ts'
import { formatCount } from '../../text.ts'
import type { View } from '../view-state.ts'
import { OperationsTable } from './operations-table.tsx'

interface PartialOrderProps {
  readonly partial: PrefixView
  readonly view: View
}

export const PartialOrder = ({ partial, view }: PartialOrderProps) => {
  const { key, before, steps, stuck, pending, pendingTotal } = partial
  const cut = describeCut(pending.length, pendingTotal, 'operations')
  return (
    <article class="proof partial" id="partial">
      <h3>The longest valid order</h3>
      <p>
        {`The operations${key === '' ? '' : ` on key ${key}`} are consistent in this order, up to the last row: ` +
          'that operation fits into no order of the operations that had begun when it completed.'}
        {before === 0 ? '' : ` ${formatCount(before)} operations come before those shown.`}
      </p>
      <OperationsTable
        operations={[...steps.map(({ operation }) => operation), stuck]}
        digits={3}
        view={view}
        extra={{
          name: 'state after it',
          texts: [...steps.map(({ state }) => state), '✕ does not fit'],
        }}
        marked={[stuck.index]}
      />
      {pending.length === 0 ? null : (
        <details>
          <summary>
            {`Other operations that had begun by then and are not in the order (${formatCount(pendingTotal)})`}
          </summary>
          <OperationsTable operations={pending} digits={3} view={view} />
          {cut === '' ? null : <p class="quiet">{cut}</p>}
        </details>
      )}
    </article>
  )
}
