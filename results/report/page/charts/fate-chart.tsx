/** Charts element fates (ok, late, unknown, lost) by time of add, as stacked areas. */
import type uPlot from 'uplot'
import type { Fate, FatePlot } from '../../fates.ts'
import { formatCount } from '../../text.ts'
import { readThemeColour } from '../canvas.ts'
import { Legend } from '../elements.tsx'
import { type ChartContext, lineStyle, zeroBasedScale } from './line-chart.tsx'
import { buildTimeChartOptions } from './plot.ts'
import { TimeChart } from './time-chart.tsx'

interface FateGroup {
  /** The group's name. Its swatch in the legend has the CSS class `fate-NAME`. */
  readonly name: string
  readonly fates: readonly Fate[]
  readonly colour: string
  readonly pattern: 'plain' | 'dots' | 'lines'
}

/** The chart's stacked areas, from bottom to top. */
const groups: readonly FateGroup[] = [
  { name: 'ok', fates: ['kept', 'recovered', 'removed'], colour: 'ok', pattern: 'plain' },
  { name: 'late', fates: ['late'], colour: 'info', pattern: 'plain' },
  { name: 'unknown', fates: ['unknown'], colour: 'quiet', pattern: 'dots' },
  { name: 'divergent', fates: ['divergent'], colour: 'info', pattern: 'lines' },
  { name: 'unexpected', fates: ['wrong'], colour: 'bad', pattern: 'dots' },
  { name: 'lost', fates: ['lost'], colour: 'bad', pattern: 'lines' },
]

interface FateChartProps extends ChartContext {
  readonly fates: FatePlot
  readonly height: number
}

export const FateChart = ({ fates, timeline, view, height }: FateChartProps) => {
  const options = (place: HTMLElement): uPlot.Options => ({
    ...buildTimeChartOptions(place, timeline, {
      format: formatCount,
      scale: zeroBasedScale,
      isCount: true,
      height,
    }),
    series: [{}, ...groups.toReversed().map(areaStyle)],
  })
  const legend = groups.flatMap(({ name, fates: some }) => {
    const total = some.reduce((sum, fate) => sum + fates.totals[fate], 0)
    return total === 0 ? [] : [{ name, text: `${name} ${formatCount(total)}` }]
  })
  return (
    <TimeChart
      id="fate-plot"
      title="Added elements and what became of them, by time of add"
      says={`${legend.map(({ text }) => text).join(', ')}.`}
      view={view}
      options={options}
      inputs={[fates, timeline]}
      data={() => stackedData(fates)}
    >
      <Legend entries={legend.map(({ name, text }) => [<span class={`swatch fate-${name}`} />, text])} />
    </TimeChart>
  )
}

/** Returns cumulative sums, tallest first, so that each area is painted over the previous one. */
const stackedData = ({ x, counts, stepS }: FatePlot): uPlot.AlignedData => {
  const stacked = groups.map((_, top) => {
    const below = groups.slice(0, top + 1).flatMap(({ fates }) => fates)
    return x.map((_, bin) => below.reduce((sum, fate) => sum + counts[fate][bin]!, 0))
  })
  const end = (x.at(-1) ?? 0) + stepS
  return [[...x, end], ...stacked.toReversed().map((line) => [...line, line.at(-1) ?? 0])]
}

const areaStyle = (group: FateGroup): uPlot.Series => ({
  ...lineStyle(0),
  width: 0.8,
  stroke: () => readThemeColour(group.colour),
  fill: ({ ctx }: uPlot) => fillOf(ctx, group),
})

const TILE = 6

/**
 * Returns an area's colour or pattern. Patterns have an opaque background, so that the area behind does not show
 * through.
 */
const fillOf = (canvas: CanvasRenderingContext2D, { colour: name, pattern }: FateGroup): CanvasPattern | string => {
  if (pattern === 'plain') return readThemeColour(name)
  const size = TILE * devicePixelRatio
  const tile = new OffscreenCanvas(size, size)
  const pen = tile.getContext('2d')!
  pen.fillStyle = readThemeColour('page')
  pen.fillRect(0, 0, size, size)
  pen.fillStyle = pen.strokeStyle = readThemeColour(name)
  if (pattern === 'dots') pen.fillRect(size / 3, size / 3, size / 3, size / 3)
  else {
    pen.lineWidth = size / 3
    pen.beginPath()
    for (const at of [-size / 2, size / 2, (3 * size) / 2]) {
      pen.moveTo(at - size, size)
      pen.lineTo(at + size, -size)
    }
    pen.stroke()
  }
  return canvas.createPattern(tile, 'repeat') ?? readThemeColour(name)
}
