/**
 * uPlot options shared by all charts: the axes, faults as bands, and leader changes as lines. Bands and lines are DOM
 * elements, so they follow the colour scheme. Their labels have a line above the plot, where they cover no value.
 */
import type uPlot from 'uplot'
import type { TimelineData } from '../../render/page-data.ts'
import { type Axis, buildAxes, RIGHT_MARGIN } from './axes.ts'
import { LabelLine, measureLabel } from './labels.ts'

/** The height in px of the line of labels, and the padding to the left and right of each of their parts. */
const LABELS_HEIGHT = 18
const LABEL_PADDING = 3

export type ChartOptions = Omit<uPlot.Options, 'width' | 'height'>

export const buildTimeChartOptions = (timeline: TimelineData, axis: Axis): Omit<ChartOptions, 'series'> => {
  const hasLabels = timeline.faults.length + timeline.leaderChanges.length > 0
  return {
    legend: { show: false },
    padding: [hasLabels ? LABELS_HEIGHT : 8, RIGHT_MARGIN, 0, 0],
    // Charts with the same key share the cursor.
    cursor: { sync: { key: 'time' }, y: false, points: { show: false }, drag: { x: true, y: false } },
    scales: { x: { time: false }, y: axis.scale },
    axes: buildAxes(axis),
    plugins: [drawEvents(timeline)],
  }
}

/** A fault or a leader change in a chart. */
interface Marker {
  readonly fromNs: number
  readonly toNs: number
  readonly box: HTMLElement
  readonly label: HTMLElement
  /** The parts of the label. The second one is left out where there is little room. */
  readonly texts: readonly string[]
}

const createMarker = (className: string, fromNs: number, toNs: number, texts: readonly string[]): Marker => {
  const label = document.createElement('span')
  label.append(...texts.map((text) => Object.assign(document.createElement('bdi'), { textContent: text })))
  const box = Object.assign(document.createElement('div'), { className })
  box.append(label)
  return { fromNs, toNs, box, label, texts }
}

const drawEvents = ({ faults, leaderChanges }: TimelineData): uPlot.Plugin => {
  const bands = faults.map(({ fromNs, toNs, name, targets }) => createMarker('band', fromNs, toNs, [name, targets]))
  const lines = leaderChanges.map(({ timeNs, to }) => createMarker('mark', timeNs, timeNs, [`→ ${to.join(' + ')}`]))
  return {
    hooks: {
      init: (plot) => {
        for (const { box } of [...bands, ...lines]) plot.under.append(box)
      },
      draw: (plot) => {
        const labels = new LabelLine(plot.bbox.width / devicePixelRatio)
        for (const markers of [bands, lines]) placeMarkers(plot, markers, labels)
      },
    },
  }
}

const placeMarkers = (plot: uPlot, markers: readonly Marker[], labels: LabelLine): void => {
  const width = plot.bbox.width / devicePixelRatio
  const x = (ns: number): number => plot.valToPos(ns / 1e9, 'x')
  markers.forEach(({ fromNs, toNs, box, label, texts }, at) => {
    box.hidden = !(x(toNs) >= 0 && x(fromNs) <= width)
    if (box.hidden) return
    // A fault that began before the window has its label at the left edge.
    const left = Math.max(0, x(fromNs))
    box.style.left = `${left}px`
    box.style.width = `${Math.max(2, Math.min(width, x(toNs)) - left)}px`
    const widths = texts.map((text) => measureLabel(text) + 2 * LABEL_PADDING)
    const whole = widths.reduce((sum, one) => sum + one)
    const next = markers[at + 1]
    const isShort = whole > (next === undefined ? width : Math.min(width, x(next.fromNs))) - left
    const from = labels.reserve(left, isShort ? widths[0]! : whole)
    label.hidden = from === undefined
    label.classList.toggle('short', isShort)
    label.style.left = `${(from ?? left) - left}px`
  })
}
