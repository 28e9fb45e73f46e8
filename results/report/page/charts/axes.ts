/** The axes of a chart. They get only as many ticks as have room for their labels, at any size of the chart. */
import type uPlot from 'uplot'
import { roundStep } from '../../numbers.ts'
import { readThemeColour } from '../canvas.ts'
import { computeTicks } from '../timeline/axis.ts'
import { LABEL_FONT, measureLabel } from './labels.ts'

export interface Axis {
  /** Formats a tick label. */
  readonly format: (value: number) => string
  readonly scale: uPlot.Scale
  /** Whether the values are counts, so that only integers get a tick. */
  readonly isCount?: boolean | undefined
  /** The values that should get a tick, the most important first. By default, round ones. */
  readonly marks?: readonly number[] | undefined
}

/** The least distance in px between two ticks of the value axis, and between two labels of the time axis. */
const TICK_GAP = 18
/** Charts whose labels fit into this width begin at the same place, so that their times are aligned. */
const VALUE_AXIS_WIDTH = 60
/** The room in px to the right of the plot, for half of the last label. */
export const RIGHT_MARGIN = 16

export const buildAxes = (axis: Axis): uPlot.Axis[] => {
  const common: uPlot.Axis = {
    stroke: () => readThemeColour('quiet'),
    ticks: { stroke: () => readThemeColour('line'), width: 1, size: 4 },
    font: LABEL_FONT,
    gap: 4,
    // uPlot would drop further labels, and all ticks of a small chart.
    filter: (_, splits) => splits,
    space: 1,
  }
  return [
    {
      ...common,
      size: 24,
      grid: { show: false },
      splits: (plot) => listTimeTicks(plot).map(({ ns }) => ns / 1e9),
      values: (plot) => listTimeTicks(plot).map(({ label }) => label),
    },
    {
      ...common,
      size: (_, labels) => Math.max(VALUE_AXIS_WIDTH, ...(labels ?? []).map((label) => measureLabel(label) + 10)),
      grid: { stroke: () => readThemeColour('line'), width: 1 },
      splits: (plot) => listValueTicks(plot, axis),
      values: (_, ticks) => ticks.map(axis.format),
    },
  ]
}

const listTimeTicks = (plot: uPlot): ReturnType<typeof computeTicks> => {
  const { min = 0, max = 1 } = plot.scales.x!
  const window = { from: min * 1e9, to: max * 1e9 }
  const width = Math.max(1, plot.bbox.width / devicePixelRatio)
  // The densest ticks have the most decimals, and so the longest labels.
  const longest = Math.max(32, ...computeTicks(window, width, 50).map(({ label }) => measureLabel(label)))
  return computeTicks(window, width, longest + TICK_GAP).filter(
    ({ ns, label }) => plot.valToPos(ns / 1e9, 'x') + measureLabel(label) / 2 <= width + RIGHT_MARGIN,
  )
}

const listValueTicks = (plot: uPlot, { scale, isCount, marks }: Axis): number[] => {
  const { min = 0, max = 1 } = plot.scales.y!
  const height = Math.max(1, plot.bbox.height / devicePixelRatio)
  const wanted = marks ?? (scale.distr === 3 ? listPowers(min, max, height) : listMultiples(max, height, isCount))
  const kept: number[] = []
  for (const value of wanted) {
    const isNear = (other: number): boolean =>
      Math.abs(plot.valToPos(value, 'y') - plot.valToPos(other, 'y')) < TICK_GAP - 0.01
    if (min <= value && value <= max && !kept.some(isNear)) kept.push(value)
  }
  return kept.toSorted((a, b) => a - b)
}

/** Returns the powers of ten for a logarithmic axis, and 2 and 5 times each if it spans less than two of them. */
const listPowers = (min: number, max: number, height: number): number[] => {
  const decades = Math.log10(max / min)
  const stride = Math.ceil((TICK_GAP * decades) / height)
  const powers: number[] = []
  for (let power = Math.floor(Math.log10(max)); power >= Math.floor(Math.log10(min)); power -= stride)
    powers.push(power)
  return (decades < 2 ? [1, 5, 2] : [1]).flatMap((digit) => powers.map((power) => Number(`${digit}e${power}`)))
}

/** Returns round values from zero to `max`. Even the lowest chart has one above zero, to show its scale. */
const listMultiples = (max: number, height: number, isCount = false): number[] => {
  const roomy = roundStep(max * Math.min(0.4, (1.4 * TICK_GAP) / height))
  const step = isCount ? Math.max(1, roomy) : roomy
  return Array.from({ length: Math.floor(max / step) + 1 }, (_, nth) => Number((nth * step).toPrecision(12)))
}
