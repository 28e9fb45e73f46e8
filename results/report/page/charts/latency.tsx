/**
 * A scatter plot of every operation's latency on a logarithmic axis, with one shape per outcome. Points on the same
 * pixel are drawn once, so the chart's size bounds the number of shapes.
 */
import { useMemo } from 'preact/hooks'
import type uPlot from 'uplot'
import { FAIL, INFO, OK, OPEN, type Operations } from '../../operations/operations.ts'
import { formatCount, formatDuration, formatSeconds } from '../../text.ts'
import { Legend, OUTCOMES, type Outcome, OutcomeIcon } from '../elements.tsx'
import { createPointPainter } from './latency-points.ts'
import { buildTimeChartOptions, type ChartOptions } from './plot.ts'
import type { Reading } from './readout.tsx'
import { FASTEST_MS, findRowsInWindow, latencyMs, matchesKind, type OperationsOfKind, outcomeOf } from './series.ts'
import { type ChartContext, TimeChart } from './time-chart.tsx'

/** Formats a latency with two significant digits: `0.5 ms`, `20 ms`, `3 s`. */
export const formatLatency = (ms: number): string =>
  ms >= 1000 ? `${Number((ms / 1000).toPrecision(2))} s` : `${Number(ms.toPrecision(2))} ms`

/** Formats the latency under the pointer. The charts draw faster operations at their floor. */
export const formatExactLatency = (ms: number): string =>
  ms <= FASTEST_MS ? `at most ${formatLatency(FASTEST_MS)}` : formatDuration(ms)

/** Returns the y range in ms: all latencies, and room for their symbols. */
export const latencyRange = ({ columns, length }: Operations, endNs: number): [number, number] => {
  let low = 1
  let high = 1
  for (let place = 0; place < length; place++) {
    const ms = latencyMs(columns, place, endNs)
    if (ms < low) low = ms
    if (ms > high) high = ms
  }
  return [low / 1.3, high * 1.3 * (high / low) ** 0.05]
}

interface LatencyProps extends ChartContext {
  readonly shown: OperationsOfKind
  readonly range: [number, number]
  /** The name of each kind of operation. */
  readonly kinds: readonly string[]
}

export const LatencyChart = ({ shown, range, kinds, ...context }: LatencyProps) => {
  const { timeline } = context
  const options = (): ChartOptions => {
    const common = buildTimeChartOptions(timeline, { format: formatLatency, scale: { distr: 3, range } })
    return {
      ...common,
      series: [{}, { stroke: 'transparent', points: { show: false } }],
      hooks: { draw: [createPointPainter(shown)] },
    }
  }
  const totals = useMemo(() => countOutcomes(shown), [shown])
  const texts = OUTCOMES.map((outcome) => `${outcome} ${formatCount(totals[outcome])}`)
  return (
    <TimeChart
      {...context}
      id="latency"
      title="Latency of each operation"
      says={texts.join(', ')}
      options={options}
      inputs={[shown, range, timeline]}
      data={() => ({
        points: [
          [0, timeline.endNs / 1e9],
          [null, null],
        ],
        read: (atS, plot) => readNearestPoint(plot, shown, kinds, atS),
      })}
    >
      <Legend entries={OUTCOMES.map((outcome, at) => [<OutcomeIcon outcome={outcome} />, texts[at]])} />
    </TimeChart>
  )
}

/** How near the pointer must come to a point, in px. */
const REACH = 12

/** Describes the operation whose point is nearest to the pointer. O(operations within `REACH` of its time). */
const readNearestPoint = (plot: uPlot, shown: OperationsOfKind, kinds: readonly string[], atS: number): Reading => {
  const { columns, endNs } = shown
  const { left = 0, top = 0 } = plot.cursor
  const toNs = (x: number): number => plot.posToVal(x, 'x') * 1e9
  const [start, end] = findRowsInWindow(columns, { from: toNs(left - REACH), to: toNs(left + REACH) })
  let nearest = -1
  let least = REACH ** 2
  for (let place = start; place < end; place++) {
    if (!matchesKind(shown, place)) continue
    const x = plot.valToPos(columns.from[place]! / 1e9, 'x') - left
    const y = plot.valToPos(latencyMs(columns, place, endNs), 'y') - top
    if (x * x + y * y >= least) continue
    least = x * x + y * y
    nearest = place
  }
  if (nearest < 0) return { heading: `${atS.toFixed(3)} s`, values: [] }
  const outcome = outcomeOf(columns, nearest)
  const ms = latencyMs(columns, nearest, endNs)
  const name = `#${columns.index[nearest]} ${kinds[columns.f[nearest]!]}: ${outcome}`
  const text = columns.to[nearest] === Infinity ? `no answer within ${formatDuration(ms)}` : formatExactLatency(ms)
  return {
    heading: `invoked at ${formatSeconds(columns.from[nearest]!)} s`,
    values: [{ sign: <OutcomeIcon outcome={outcome} />, name, text }],
  }
}

const countOutcomes = (shown: OperationsOfKind): Record<Outcome, number> => {
  const totals = new Uint32Array(OPEN + 1)
  const { outcome } = shown.columns
  for (let place = 0; place < outcome.length; place++) if (matchesKind(shown, place)) totals[outcome[place]!]!++
  return { ok: totals[OK]!, fail: totals[FAIL]!, info: totals[INFO]! + totals[OPEN]! }
}
