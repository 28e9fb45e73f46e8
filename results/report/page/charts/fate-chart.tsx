/** Charts element fates (ok, late, unknown, lost) by time of add, as stacked areas. */
import type uPlot from 'uplot'
import type { Fate, FatePlot } from '../../fates.ts'
import { formatCount } from '../../text.ts'
import { readThemeColour } from '../canvas.ts'
import { Legend } from '../elements.tsx'
import { lineStyle, zeroBasedScale } from './line-chart.tsx'
import { buildTimeChartOptions, type ChartOptions } from './plot.ts'
import type { Reading } from './readout.tsx'
import { findStep } from './steps.ts'
import { type ChartContext, TimeChart } from './time-chart.tsx'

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
}

export const FateChart = ({ fates, ...context }: FateChartProps) => {
  const options = (): ChartOptions => ({
    ...buildTimeChartOptions(context.timeline, { format: formatCount, scale: zeroBasedScale, isCount: true }),
    series: [{}, ...groups.toReversed().map(areaStyle)],
  })
  const legend = groups.flatMap(({ name, fates: some }) => {
    const total = some.reduce((sum, fate) => sum + fates.totals[fate], 0)
    const sign = <span class={`swatch fate-${name}`} />
    return total === 0 ? [] : [{ name, some, sign, text: `${name} ${formatCount(total)}` }]
  })
  const read = (atS: number): Reading => {
    const { step, heading } = findStep({ ...fates, x: listBinEdges(fates) }, atS)
    const values = legend.map(({ name, some, sign }) => {
      const count = some.reduce((sum, fate) => sum + (fates.counts[fate][step] ?? 0), 0)
      return { sign, name, text: formatCount(count) }
    })
    return { heading, values }
  }
  return (
    <TimeChart
      {...context}
      id="fate-plot"
      title="Added elements and what became of them, by time of add"
      says={`${legend.map(({ text }) => text).join(', ')}.`}
      options={options}
      inputs={[fates, context.timeline]}
      data={() => ({ points: stackedData(fates), read })}
    >
      <Legend entries={legend.map(({ sign, text }) => [sign, text])} />
    </TimeChart>
  )
}

const listBinEdges = ({ x, stepS }: FatePlot): number[] => [...x, (x.at(-1) ?? 0) + stepS]

/** Returns cumulative sums, tallest first, so that each area is painted over the previous one. */
const stackedData = (plot: FatePlot): uPlot.AlignedData => {
  const { x, counts } = plot
  const stacked = groups.map((_, top) => {
    const below = groups.slice(0, top + 1).flatMap(({ fates }) => fates)
    return x.map((_, bin) => below.reduce((sum, fate) => sum + counts[fate][bin]!, 0))
  })
  return [listBinEdges(plot), ...stacked.toReversed().map((line) => [...line, line.at(-1) ?? 0])]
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
