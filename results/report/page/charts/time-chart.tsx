/**
 * A chart of the time window that all panels share. Dragging or pressing keys in the chart moves that window. The data
 * is computed when the chart scrolls into view. The style sheet gives the chart its size.
 */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import type { TimelineData } from '../../render/page-data.ts'
import { onResizeOrThemeChange } from '../canvas.ts'
import { handleNavigationKey } from '../keys.ts'
import type { View, Window } from '../view-state.ts'
import { linkSelection } from '../workspace/chart-selection.ts'
import type { ChartOptions } from './plot.ts'
import { type Pointer, type Reading, Readout } from './readout.tsx'
import './time-chart.css'

/** Props shared by all charts of a panel. */
export interface ChartContext {
  readonly timeline: TimelineData
  readonly view: View
}

/** What a chart has for a window. */
export interface ChartData {
  readonly points: uPlot.AlignedData
  /** Returns the values at a time in seconds. `plot.cursor` has the pointer's position. */
  readonly read: (atS: number, plot: uPlot) => Reading
}

export interface ChartText {
  readonly id: string
  readonly title: string
  /** A one-sentence description for screen readers. */
  readonly says: string
}

interface TimeChartProps extends ChartText, ChartContext {
  readonly options: () => ChartOptions
  readonly data: (window: Window) => ChartData
  /** The dependencies of `options` and `data`. The chart is rebuilt when one changes. */
  readonly inputs: readonly unknown[]
  /** The legend and any controls. */
  readonly children: ComponentChildren
}

interface Hover {
  readonly reading: Reading
  readonly pointer: Pointer
}

export const TimeChart = (props: TimeChartProps) => {
  const { id, title, says, timeline, view, options, data, inputs, children } = props
  const place = useRef<HTMLDivElement>(null)
  const [hover, setHover] = useState<Hover>()
  useEffect(() => {
    const element = place.current!
    const made = { ...options(), ...measure(element) }
    const plot = new uPlot(made, made.series.map((): number[] => []) as uPlot.AlignedData, element)
    let shown: ChartData | undefined
    followPointer(plot, () => shown && readAtCursor(plot, shown), setHover)
    const disconnect = connect(plot, element, view, (window) => {
      shown = data(window)
      return shown.points
    })
    return () => {
      setHover(undefined)
      disconnect()
    }
  }, [view, ...inputs])
  return (
    <figure class="time-chart">
      <figcaption>
        <h3>{title}</h3>
        {children}
      </figcaption>
      <div
        class="chart"
        id={id}
        ref={place}
        role="application"
        aria-label={`${title}: ${says} Arrow keys move, plus and minus zoom, 0 shows all.`}
        onKeyDown={(event) => handleNavigationKey(event, view)}
      />
      {hover === undefined ? null : <Readout {...hover} timeline={timeline} />}
    </figure>
  )
}

const measure = ({ clientWidth, clientHeight }: HTMLElement): { width: number; height: number } => ({
  width: clientWidth,
  height: clientHeight,
})

const readAtCursor = (plot: uPlot, { read }: ChartData): Hover | undefined => {
  const { left = -1, top = 0 } = plot.cursor
  if (left < 0) return undefined
  const { x, y } = plot.over.getBoundingClientRect()
  const atS = plot.posToVal(left, 'x')
  const nsPerPixel = (plot.posToVal(left + 1, 'x') - atS) * 1e9
  return { reading: read(atS, plot), pointer: { x: x + left, y: y + top, ns: atS * 1e9, nsPerPixel } }
}

/** All charts share the cursor, but only the chart under the pointer shows its values. */
const followPointer = (plot: uPlot, read: () => Hover | undefined, show: (hover: Hover | undefined) => void): void => {
  plot.hooks.setCursor = [() => show(plot.over.matches(':hover') ? read() : undefined)]
  plot.over.addEventListener('mouseleave', () => show(undefined))
}

/** Keeps a chart in sync with the page's time window. Returns a cleanup function. */
const connect = (
  plot: uPlot,
  place: HTMLElement,
  view: View,
  data: (window: Window) => uPlot.AlignedData,
): (() => void) => {
  place.tabIndex = 0
  // The IntersectionObserver below sets the real value right away.
  let isInView = false
  let isStale = true
  const isInStep = () => {
    const { from, to } = view.state.window
    const { min, max } = plot.scales.x!
    return min === from / 1e9 && max === to / 1e9
  }
  const showWindow = () => {
    const { from, to } = view.state.window
    plot.setScale('x', { min: from / 1e9, max: to / 1e9 })
  }
  const fill = () => {
    if (!isInView || !isStale) return
    isStale = false
    plot.setData(data(view.state.window), false)
    showWindow()
  }
  showWindow()
  plot.hooks.setScale = [
    (_, scale) => {
      const { min, max } = plot.scales.x!
      if (scale === 'x' && isInView && min != null && max != null && !isInStep())
        view.setWindow({ from: min * 1e9, to: max * 1e9 })
    },
  ]
  plot.over.addEventListener('dblclick', () => view.setWindow(view.whole))
  const sight = new IntersectionObserver(
    ([entry]) => {
      isInView = entry?.isIntersecting ?? true
      if (isInView) showWindow()
      // The delay avoids computing data for charts that the reader only scrolls past.
      setTimeout(fill, 90)
    },
    { rootMargin: '400px' },
  )
  sight.observe(place)
  const leave = [
    view.subscribe(() => {
      if (isInStep()) return
      isStale = true
      if (isInView) showWindow()
    }),
    view.subscribeSettled(fill),
    linkSelection(plot, view),
    onResizeOrThemeChange(place, () => {
      plot.setSize(measure(place))
      // Without the second argument, the axes would keep the ticks of the old size.
      plot.redraw(false, true)
    }),
    () => sight.disconnect(),
    () => plot.destroy(),
  ]
  return () => {
    isInView = false
    for (const end of leave) end()
  }
}
