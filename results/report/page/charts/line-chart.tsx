/** Step charts over time. Lines differ in dash pattern as well as colour. */
import type { ComponentChildren } from 'preact'
import uPlot from 'uplot'
import type { NodeSeries } from '../../node-series.ts'
import type { TimelineData } from '../../render/page-data.ts'
import { readThemeColour } from '../canvas.ts'
import { Legend } from '../elements.tsx'
import type { View, Window } from '../view-state.ts'
import { type Axis, buildTimeChartOptions } from './plot.ts'
import { closeSteps } from './series.ts'
import { type ChartText, TimeChart } from './time-chart.tsx'

/** The line styles, which match the CSS classes `line-0`, `line-1` and so on. Further lines reuse them in order. */
const LINES = [
  { name: 'ok', dash: [] },
  { name: 'fail', dash: [6, 4] },
  { name: 'info', dash: [2, 3] },
  { name: 'leader', dash: [10, 3] },
  { name: 'broken', dash: [6, 2, 2, 2] },
  { name: 'bad', dash: [3, 2] },
] as const

/** A scale from zero, with headroom for the fault labels. */
export const zeroBasedScale: uPlot.Scale = {
  range: (_, __, most) => [0, Math.max(1e-9, most ?? 1) * 1.4],
}

/** Props shared by all charts of a panel. */
export interface ChartContext {
  readonly timeline: TimelineData
  readonly view: View
}

export interface LineData {
  readonly x: readonly number[]
  readonly y: readonly (readonly (number | null)[])[]
}

interface LineChartProps extends ChartText, ChartContext, Pick<Axis, 'format' | 'isCount'> {
  readonly scale?: Axis['scale']
  readonly height?: number
  /** The name of each line. */
  readonly names: readonly string[]
  readonly data: (window: Window) => LineData
  /** The dependencies of `data`. The chart is rebuilt when one changes. */
  readonly inputs: readonly unknown[]
  /** Overrides uPlot's ticks on the y axis. */
  readonly marks?: readonly number[]
  readonly children?: ComponentChildren
}

export const LineChart = (props: LineChartProps) => {
  const { timeline, names, data, inputs, marks, children, ...rest } = props
  const { format, scale = zeroBasedScale, height = 190, isCount } = props
  const options = (place: HTMLElement): uPlot.Options => {
    const common = buildTimeChartOptions(place, timeline, { format, scale, height, isCount })
    const [bottom, left] = common.axes!
    return {
      ...common,
      axes: [bottom!, marks === undefined ? left! : withMarks(left!, marks)],
      series: [{}, ...names.map((_, at) => lineStyle(at))],
    }
  }
  return (
    <TimeChart {...rest} options={options} inputs={inputs} data={(window) => closeSteps(data(window))}>
      {children}
      <Legend
        entries={names.map((name, at) => [<span class={`stroke line-${at % LINES.length}`} />, <bdi>{name}</bdi>])}
      />
    </TimeChart>
  )
}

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

const withMarks = (axis: uPlot.Axis, marks: readonly number[]): uPlot.Axis => {
  const filter: uPlot.Axis.Filter = (_, splits) => splits
  return { ...axis, splits: [...marks], filter, grid: { ...axis.grid, filter } }
}

/**
 * Charts each node's clock offset. The scale is linear near zero and logarithmic beyond, so that it shows both
 * milliseconds and days.
 */
export const ClockChart = ({ clocks, ...context }: ChartContext & { readonly clocks: NodeSeries }) => {
  const { x, nodes } = clocks
  const most = Math.max(10, ...nodes.flatMap(({ values }) => values.map((ms) => Math.abs(ms ?? 0))))
  // Reserve the top third for the fault labels.
  const edge = Math.asinh(most * 2)
  const units = [10, 1000, 60_000, 3_600_000, 86_400_000].filter((ms) => ms <= most * 2)
  const marks = units.filter((_, at) => units.length < 3 || (units.length - at) % 2 === 1)
  return (
    <LineChart
      {...context}
      id="clocks"
      title="Clock offset of each node"
      says="how far each clock was ahead of the host’s."
      names={nodes.map(({ name }) => name)}
      format={formatClockOffset}
      scale={{ distr: 4, asinh: 1, range: [-Math.sinh(edge), Math.sinh(2.1 * edge)] }}
      height={200}
      marks={[...marks.map((ms) => -ms), 0, ...marks]}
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
  return `${ms < 0 ? '−' : '+'}${Number(Math.abs(ms / size).toPrecision(2))} ${unit}`
}
