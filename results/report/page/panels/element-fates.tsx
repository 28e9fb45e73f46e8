/** Lists the fate of each element and when it was added, acknowledged and read. Wrong and lost elements come first. */
import './element-fates.css'
import type { Fate } from '../../fates.ts'
import { formatCount } from '../../text.ts'
import { Legend, Table } from '../elements.tsx'
import { OperationButton } from '../proof/operation-button.tsx'
import type { PanelProps } from '../run-data.ts'

export const ElementTimelines = ({ data: { page }, view }: PanelProps) => {
  const { totals, rows } = page.fates!
  const { isTimed } = page.timeline
  const found = (Object.keys(totals) as Fate[]).filter((fate) => totals[fate] > 0)
  const all = found.reduce((sum, fate) => sum + totals[fate], 0)
  const time = (s: number | undefined) => {
    if (s === undefined) return 'never'
    return isTimed ? `${s.toFixed(3)} s` : 'yes'
  }
  return (
    <>
      <Legend entries={found.map((fate) => ['', `${fateTexts[fate]}: ${formatCount(totals[fate])}`])} />
      <Table
        heads={['element', 'fate', 'add', 'added', 'acknowledged', isTimed ? 'first read' : 'read', 'last read']}
        rows={rows.map(({ element, fate, op, addedS, ...times }) => [
          element,
          <span class={`fate-word-${fate}`}>{fateTexts[fate]}</span>,
          op === undefined ? 'never' : <OperationButton view={view} index={op} />,
          time(addedS),
          time(times.acknowledgedS),
          time(times.firstSeenS),
          isTimed ? time(times.lastSeenS) : '',
        ])}
      />
      {rows.length < all ? (
        <p class="quiet">{`${formatCount(rows.length)} of ${formatCount(all)} elements are listed.`}</p>
      ) : null}
    </>
  )
}

const fateTexts: Readonly<Record<Fate, string>> = {
  kept: 'ok',
  recovered: 'ok, although not acknowledged',
  removed: 'removed',
  lost: '✕ lost',
  divergent: '✕ missing from some replicas',
  late: 'late',
  wrong: '✕ never added, or read twice',
  unknown: '? unknown',
}
