/** Marks the selection in a chart, and lets a click in the chart select a moment. */
import type uPlot from 'uplot'
import type { View } from '../view-state.ts'

/** Returns a cleanup function. */
export const linkSelection = (plot: uPlot, view: View): (() => void) => {
  const mark = Object.assign(document.createElement('div'), { className: 'chart-selection' })
  plot.over.append(mark)
  const place = (): void => {
    const { span, window } = view.state
    mark.hidden = span === undefined || span.to < window.from || span.from > window.to
    if (span === undefined) return
    const percent = (ns: number) => 100 * Math.min(1, Math.max(0, (ns - window.from) / (window.to - window.from)))
    mark.style.setProperty('left', `${percent(span.from)}%`)
    mark.style.setProperty('width', `${percent(span.to) - percent(span.from)}%`)
  }
  // uPlot stops the click that ends a drag.
  plot.over.addEventListener('click', ({ clientX }) => {
    const seconds = plot.posToVal(clientX - plot.over.getBoundingClientRect().left, 'x')
    view.select({ at: Math.round(seconds * 1e9) })
  })
  place()
  return view.subscribe(place)
}
