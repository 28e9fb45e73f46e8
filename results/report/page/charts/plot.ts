/**
 * uPlot options shared by all charts: the time axis, faults as bands, and leader changes as lines. Bands and lines are
 * DOM elements, so they follow the colour scheme and screen readers can read them.
 */
import type uPlot from 'uplot'
import type { TimelineData } from '../../render/page-data.ts'
import { describeLeaderChange } from '../../run-events.ts'
import { readThemeColour } from '../canvas.ts'

export interface Axis {
  /** Formats a tick label. */
  readonly format: (value: number) => string
  readonly scale: uPlot.Scale
  /** Whether the values are counts, so that only integers get a tick. */
  readonly isCount?: boolean | undefined
  /** The chart's height in px. */
  readonly height: number
}

const INTEGER_STEPS = Array.from({ length: 12 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat()

export const buildTimeChartOptions = (
  place: HTMLElement,
  timeline: TimelineData,
  { format, scale, height, isCount }: Axis,
): Omit<uPlot.Options, 'series'> => {
  const axis = {
    stroke: () => readThemeColour('quiet'),
    ticks: { stroke: () => readThemeColour('line'), width: 1, size: 4 },
    font: '12px system-ui, sans-serif',
  }
  return {
    width: place.clientWidth,
    height,
    legend: { show: false },
    // Charts with the same key share the cursor.
    cursor: { sync: { key: 'time' }, points: { show: false }, drag: { x: true, y: false } },
    scales: { x: { time: false }, y: scale },
    axes: [
      {
        ...axis,
        size: 34,
        grid: { show: false },
        values: (_, at) => at.map((s) => `${Number(s.toFixed(6))} s`),
      },
      {
        ...axis,
        size: 60,
        ...(isCount && { incrs: INTEGER_STEPS }),
        ...(scale.distr === 3 && { splits: logarithmicTicks }),
        grid: { stroke: () => readThemeColour('line'), width: 1, filter: gridLines },
        values: (_, at) => at.map((value) => (value === null ? '' : format(value))),
      },
    ],
    hooks: {
      init: [(plot) => addBands(plot, timeline)],
      draw: [(plot) => placeBands(plot, timeline)],
    },
  }
}

/**
 * Returns 1 to 9 times each power of ten. uPlot's own function never ends for some ranges, such as one that starts at
 * 0.098.
 */
const logarithmicTicks: uPlot.Axis.Splits = (_plot, _axis, min, max) => {
  const ticks: number[] = []
  for (let power = Math.floor(Math.log10(min)); 10 ** power <= max; power++)
    for (let digit = 1; digit <= 9; digit++) ticks.push(Number(`${digit}e${power}`))
  return ticks.filter((tick) => min <= tick && tick <= max)
}

/** Keeps only powers of ten on a logarithmic axis, and drops the grid lines behind the labels at the top. */
const gridLines: uPlot.Axis.Filter = (plot, splits) => {
  const { distr, min = 0, max = 1 } = plot.scales.y!
  const scaled = distr === 3 ? Math.log10 : Number
  const height = (value: number) => (scaled(value) - scaled(min)) / (scaled(max) - scaled(min))
  const isWhole = (value: number) => distr !== 3 || Number.isInteger(Math.log10(value))
  return splits.map((value) => (isWhole(value) && height(value) < 0.82 ? value : null) as number)
}

const addBands = (plot: uPlot, { faults, leaderChanges }: TimelineData): void => {
  const element = (className: string, title: string, texts: readonly string[]) => {
    const lines = texts.map((text) => Object.assign(document.createElement('bdi'), { textContent: text }))
    const box = Object.assign(document.createElement('div'), { className, title })
    box.append(...lines)
    return box
  }
  plot.under.append(
    ...faults.map(({ name, targets }) => element('band', `${name} on ${targets}`, [name, targets])),
    ...leaderChanges.map((change) => element('mark', describeLeaderChange(change), [`→ ${change.to.join(' + ')}`])),
  )
}

/** Positions the bands and lines. Each label may extend to the start of the next one. */
const placeBands = (plot: uPlot, { faults, leaderChanges }: TimelineData): void => {
  const elements = plot.under.children as HTMLCollectionOf<HTMLElement>
  const x = (ns: number) => plot.valToPos(ns / 1e9, 'x')
  const place = (at: number, fromNs: number, nextNs: number | undefined) => {
    const room = nextNs === undefined ? 'none' : `${x(nextNs) - x(fromNs) - 4}px`
    elements[at]!.style.setProperty('left', `${x(fromNs)}px`)
    elements[at]!.style.setProperty('--room', room)
  }
  faults.forEach(({ fromNs, toNs }, at) => {
    place(at, fromNs, faults[at + 1]?.fromNs)
    elements[at]!.style.setProperty('width', `${Math.max(2, x(toNs) - x(fromNs))}px`)
  })
  leaderChanges.forEach(({ timeNs }, at) => {
    place(faults.length + at, timeNs, leaderChanges[at + 1]?.timeNs)
  })
}
