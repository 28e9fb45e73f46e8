/**
 * A chart of the time window that all panels share. Dragging or pressing keys in the chart moves that window. The data
 * is computed when the chart scrolls into view.
 */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import uPlot from 'uplot'
import { onResizeOrThemeChange } from '../canvas.ts'
import { handleNavigationKey } from '../keys.ts'
import type { View, Window } from '../view-state.ts'
import './time-chart.css'

export interface ChartText {
  readonly id: string
  readonly title: string
  /** A one-sentence description for screen readers. */
  readonly says: string
}

interface TimeChartProps extends ChartText {
  readonly view: View
  readonly options: (place: HTMLElement) => uPlot.Options
  readonly data: (window: Window) => uPlot.AlignedData
  /** The dependencies of `options` and `data`. The chart is rebuilt when one changes. */
  readonly inputs: readonly unknown[]
  /** The legend and any controls. */
  readonly children: ComponentChildren
}

export const TimeChart = (props: TimeChartProps) => {
  const { id, title, says, view, options, data, inputs, children } = props
  const place = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const element = place.current!
    const made = options(element)
    const empty = made.series.map((): number[] => []) as uPlot.AlignedData
    return connect(new uPlot(made, empty, element), element, view, data)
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
    </figure>
  )
}

/** Keeps a chart in sync with the page's time window. Returns a cleanup function. */
const connect = (plot: uPlot, place: HTMLElement, view: View, data: TimeChartProps['data']): (() => void) => {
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
    onResizeOrThemeChange(place, () => {
      plot.setSize({ width: place.clientWidth, height: plot.height })
      plot.redraw(false)
    }),
    () => sight.disconnect(),
    () => plot.destroy(),
  ]
  return () => {
    isInView = false
    for (const end of leave) end()
  }
}
