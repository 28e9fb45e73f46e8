/**
 * A scatter plot of every operation's latency on a logarithmic axis, with one shape per outcome. Points on the same
 * pixel are drawn once, so the chart's size bounds the number of shapes.
 */
import type uPlot from 'uplot'
import type { Operations } from '../../operations/operations.ts'
import { formatCount } from '../../text.ts'
import { addShape, readThemeColour } from '../canvas.ts'
import { Legend, OUTCOMES, type Outcome, OutcomeIcon } from '../elements.tsx'
import type { ChartContext } from './line-chart.tsx'
import { buildTimeChartOptions } from './plot.ts'
import { findRowsInWindow, latencyMs, matchesKind, type OperationsOfKind, outcomeOf } from './series.ts'
import { TimeChart } from './time-chart.tsx'

/** Formats a latency with two significant digits: `0.5 ms`, `20 ms`, `3 s`. */
export const formatLatency = (ms: number): string =>
  ms >= 1000 ? `${Number((ms / 1000).toPrecision(2))} s` : `${Number(ms.toPrecision(2))} ms`

/** Returns the y range in ms: all latencies, plus headroom for the fault labels. */
export const latencyRange = ({ columns, length }: Operations, endNs: number): [number, number] => {
  let low = 1
  let high = 1
  for (let place = 0; place < length; place++) {
    const ms = latencyMs(columns, place, endNs)
    if (ms < low) low = ms
    if (ms > high) high = ms
  }
  return [low / 1.3, high * ((high * 1.3) / low) ** 0.25]
}

interface LatencyProps extends ChartContext {
  readonly shown: OperationsOfKind
  readonly range: [number, number]
}

export const LatencyChart = ({ shown, range, timeline, view }: LatencyProps) => {
  const options = (place: HTMLElement): uPlot.Options => {
    const scale = { distr: 3, range } as const
    const common = buildTimeChartOptions(place, timeline, {
      format: formatLatency,
      scale,
      height: 280,
    })
    const draw = [...(common.hooks!.draw as []), (plot: uPlot) => drawPoints(plot, shown)]
    return {
      ...common,
      series: [{}, { stroke: 'transparent', points: { show: false } }],
      hooks: { ...common.hooks, draw },
    }
  }
  const totals = countOutcomes(shown)
  const texts = OUTCOMES.map((outcome) => `${outcome} ${formatCount(totals[outcome])}`)
  return (
    <TimeChart
      id="latency"
      title="Latency of each operation"
      says={texts.join(', ')}
      view={view}
      options={options}
      inputs={[shown, range, timeline]}
      data={() => [
        [0, timeline.endNs / 1e9],
        [null, null],
      ]}
    >
      <Legend entries={OUTCOMES.map((outcome, at) => [<OutcomeIcon outcome={outcome} />, texts[at]])} />
    </TimeChart>
  )
}

const countOutcomes = (shown: OperationsOfKind): Record<Outcome, number> => {
  const totals = { ok: 0, fail: 0, info: 0 }
  const { columns } = shown
  for (let place = 0; place < columns.from.length; place++)
    if (matchesKind(shown, place)) totals[outcomeOf(columns, place)]++
  return totals
}

const drawPoints = (plot: uPlot, shown: OperationsOfKind): void => {
  // The chart is empty until it comes into view.
  if (plot.data[0].length === 0) return
  const { ctx: canvas, bbox } = plot
  canvas.save()
  canvas.beginPath()
  canvas.rect(bbox.left, bbox.top, bbox.width, bbox.height)
  canvas.clip()
  // Draw fails and infos after oks, so that these rare outcomes appear on top.
  for (const outcome of OUTCOMES) {
    canvas.fillStyle = canvas.strokeStyle = readThemeColour(outcome)
    canvas.lineWidth = 1.4 * devicePixelRatio
    canvas.beginPath()
    addPoints(plot, shown, outcome)
    if (outcome === 'fail') canvas.stroke()
    else canvas.fill()
  }
  canvas.restore()
}

const addPoints = (plot: uPlot, shown: OperationsOfKind, outcome: Outcome): void => {
  const { columns, endNs } = shown
  const { left, top, width, height } = plot.bbox
  const { min = 0, max = 1 } = plot.scales.x!
  const { min: low = 1, max: high = 10 } = plot.scales.y!
  const scale = width / (max - min)
  const steepness = height / Math.log(high / low)
  const [across, down] = [Math.ceil(width) + 1, Math.ceil(height) + 1]
  const taken = new Uint8Array(across * down)
  const [start, end] = findRowsInWindow(columns, { from: min * 1e9, to: max * 1e9 })
  for (let place = start; place < end; place++) {
    if (outcomeOf(columns, place) !== outcome || !matchesKind(shown, place)) continue
    const x = (columns.from[place]! / 1e9 - min) * scale
    const y = height - Math.log(latencyMs(columns, place, endNs) / low) * steepness
    const cell = Math.round(y) * across + Math.round(x)
    if (taken[cell] === 1) continue
    taken[cell] = 1
    addShape(plot.ctx, outcome, left + x, top + y, devicePixelRatio)
  }
}
