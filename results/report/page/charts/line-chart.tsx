/** Step charts over time. Lines differ in dash pattern as well as colour. */
import type { ComponentChildren } from 'preact'
import uPlot from 'uplot'
import type { NodeSeries } from '../../node-series.ts'
import { readThemeColour } from '../canvas.ts'
import { Legend } from '../elements.tsx'
import type { Window } from '../view-state.ts'
import type { Axis } from './axes.ts'
import { buildTimeChartOptions, type ChartOptions } from './plot.ts'
import { closeSteps } from './series.ts'
import { findStep, type Steps } from './steps.ts'
import { type ChartContext, type ChartData, type ChartText, TimeChart } from './time-chart.tsx'

/** The line styles, which match the CSS classes `line-0`, `line-1` and so on. Further lines reuse them in order. */
const LINES = [
  { name: 'ok', dash: [] },
  { name: 'fail', dash: [6, 4] },
  { name: 'info', dash: [2, 3] },
  { name: 'leader', dash: [10, 3] },
  { name: 'broken', dash: [6, 2, 2, 2] },
  { name: 'bad', dash: [3, 2] },
] as const

/** A scale from zero. If all values are zero, it ends at 1. */
export const zeroBasedScale: uPlot.Scale = {
  range: (_, __, most) => [0, (most || 1) * 1.1],
}

interface LineChartProps extends ChartText, ChartContext, Omit<Axis, 'scale'> {
  readonly scale?: Axis['scale']
  /** Formats the value under the pointer, if that needs more digits than a tick. */
  readonly formatValue?: Axis['format']
  /** The name of each line. */
  readonly names: readonly string[]
  readonly data: (window: Window) => Steps & { readonly y: readonly (readonly (number | null)[])[] }
  /** The dependencies of `data`. The chart is rebuilt when one changes. */
  readonly inputs: readonly unknown[]
  readonly children?: ComponentChildren
}

export const LineChart = (props: LineChartProps) => {
  const { timeline, names, children, format, formatValue = format, scale = zeroBasedScale, isCount, marks } = props
  const options = (): ChartOptions => ({
    ...buildTimeChartOptions(timeline, { format, scale, isCount, marks }),
    series: [{}, ...names.map((_, at) => lineStyle(at))],
  })
  const data = (window: Window): ChartData => {
    const lines = props.data(window)
    return {
      points: closeSteps(lines),
      read: (atS) => {
        const { step, heading } = findStep(lines, atS)
        const values = names.map((name, at) => {
          const value = lines.y[at]![step] ?? null
          return { sign: <Stroke at={at} />, name, text: value === null ? 'no data' : formatValue(value) }
        })
        return { heading, values }
      },
    }
  }
  return (
    <TimeChart {...props} options={options} data={data}>
      {children}
      <Legend entries={names.map((name, at) => [<Stroke at={at} />, <bdi>{name}</bdi>])} />
    </TimeChart>
  )
}

const Stroke = ({ at }: { readonly at: number }) => <span class={`stroke line-${at % LINES.length}`} />

export const lineStyle = (at: number): uPlot.Series => {
  const { name, dash } = LINES[at % LINES.length]!
  return {
    stroke: () => readThemeColour(name),
    width: 1.6,
    dash: [...dash],
    paths: uPlot.paths.stepped!({ align: 1 }),
    points: { show: false },
  }
}

/**
 * Charts each node's clock offset. The scale is linear near zero and logarithmic beyond, so that it shows both
 * milliseconds and days.
 */
export const ClockChart = ({ clocks, ...context }: ChartContext & { readonly clocks: NodeSeries }) => {
  const { x, nodes } = clocks
  const most = Math.max(10, ...nodes.flatMap(({ values }) => values.map((ms) => Math.abs(ms ?? 0))))
  const units = [86_400_000, 3_600_000, 60_000, 1000, 10].filter((ms) => ms <= most * 2)
  return (
    <LineChart
      {...context}
      id="clocks"
      title="Clock offset of each node"
      says="how far each clock was ahead of the host’s."
      names={nodes.map(({ name }) => name)}
      format={formatClockOffset}
      scale={{ distr: 4, asinh: 1, range: [-most * 2, most * 2] }}
      marks={[0, ...units.flatMap((ms) => [ms, -ms])]}
      inputs={[clocks]}
      data={() => ({
        x: [0, ...x, context.timeline.endNs / 1e9],
        y: nodes.map(({ values }) => [null, ...values, values.at(-1) ?? null]),
      })}
    />
  )
}

/** Formats a clock offset with its sign: `+1.5 s`, `−2 h`. */
export const formatClockOffset = (ms: number): string => {
  const units = [
    ...([
      [86_400_000, 'd'],
      [3_600_000, 'h'],
      [60_000, 'min'],
      [1000, 's'],
    ] as const),
  ]
  if (ms === 0) return '0'
  const [size, unit] = units.find(([least]) => Math.abs(ms) >= least) ?? [1, 'ms']
  return `${ms < 0 ? '−' : '+'}${Number(Math.abs(ms / size).toPrecision(3))} ${unit}`
}
