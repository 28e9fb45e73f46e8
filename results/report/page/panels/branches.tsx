/** Shows when the violation became inevitable: for each branch point, the share of branches that still reproduce it. */
import { Table } from '../elements.tsx'
import type { PanelProps } from '../run-data.ts'

const WIDTH = 800
const HEIGHT = 200
const PLOT = { left: 50, right: 770, top: 24, bottom: 172 }
const TICKS = [0, 0.25, 0.5, 0.75, 1]

export const Branches = ({ data: { page } }: PanelProps) => {
  const { says, moments } = page.branches!
  const endS = moments.at(-1)?.atS || 1
  const x = (s: number): number => PLOT.left + (Math.min(s, endS) / endS) * (PLOT.right - PLOT.left)
  const y = (share: number): number => PLOT.bottom - share * (PLOT.bottom - PLOT.top)
  const points = moments.map(({ atS, violations, runs }) => [x(atS), y(violations / runs)] as const)
  return (
    <>
      <h2>When it became inevitable</h2>
      <p>{says}</p>
      <p class="quiet">
        A branch repeats the run exactly up to a moment, and then continues with other delays and pauses.
      </p>
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} role="img" aria-label={says} font-size={11} fill="var(--quiet)">
        {page.timeline.faults.map(({ name, fromNs, toNs }) => (
          <g key={name}>
            <rect
              x={x(fromNs / 1e9)}
              width={x(toNs / 1e9) - x(fromNs / 1e9)}
              y={PLOT.top}
              height={PLOT.bottom - PLOT.top}
              fill="var(--band)"
            />
            <text x={x(fromNs / 1e9)} y={PLOT.top - 10}>
              {name}
            </text>
          </g>
        ))}
        {TICKS.map((tick) => (
          <g key={tick}>
            <line x1={PLOT.left} x2={PLOT.right} y1={y(tick)} y2={y(tick)} stroke="var(--line)" />
            <text x={PLOT.left - 10} y={y(tick) + 4} text-anchor="end">{`${tick * 100} %`}</text>
            <text x={x(tick * endS)} y={HEIGHT - 8} text-anchor="middle">{`${(tick * endS).toFixed(2)} s`}</text>
          </g>
        ))}
        <polyline points={points.join(' ')} fill="none" stroke="var(--bad)" stroke-width={2} />
        {points.map(([cx, cy]) => (
          <circle key={cx} cx={cx} cy={cy} r={3.5} fill="var(--bad)" />
        ))}
      </svg>
      <Table
        heads={['branches from', 'with the anomaly']}
        rows={moments.map(({ atS, violations, runs }) => [`${atS.toFixed(3)} s`, `${violations} of ${runs}`])}
      />
    </>
  )
}
