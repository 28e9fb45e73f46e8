/**
 * Draws a proof's operations as bars, one lane per process, on an order-preserving time axis. Faults are background
 * bands, thin arrows show real-time order, thick arrows show the proof's edges, and a cross marks the operation that
 * contradicts the others.
 */
import './drawing.css'
import type { VNode } from 'preact'
import type { Drawing } from '../../drawing.ts'
import { shorten } from '../canvas.ts'
import { Legend, OUTCOMES } from '../elements.tsx'
import { SelectLink } from '../selection.tsx'
import type { View } from '../view-state.ts'
import { curvedArrow, type Point } from './arrow-shape.ts'
import { ArrowHeads, EdgeArrow } from './arrows.tsx'
import { useWidth } from './use-width.ts'

/** The drawing's measurements in px: top margin, lane height, bottom margin and character width. */
const TOP = 34
const LANE = 50
const BOTTOM = 30
const CHARACTER = 6.7

interface DrawingProps {
  readonly drawing: Drawing
  readonly view: View
}

/** The drawing's dimensions in px. */
interface Layout {
  readonly width: number
  readonly height: number
  /** Converts a position on the axis (0 … 1) to px. */
  x(place: number): number
}

export const ProofDrawing = ({ drawing, view }: DrawingProps) => {
  const { svg, width } = useWidth()
  const { lanes, bands, marks, before, edges } = drawing
  const left = Math.max(...lanes.flatMap((name) => name.split(', ').map(({ length }) => length))) * CHARACTER + 16
  const height = TOP + lanes.length * LANE + BOTTOM
  const x = (place: number) => left + place * (width - left - 18)
  const layout = { width, height, x }
  const bars = drawing.bars.map(({ from, to, lane }) => ({
    from: x(from),
    to: Math.max(x(from) + 6, x(to)),
    y: TOP + lane * LANE + 29,
  }))
  return (
    <svg
      class="drawing"
      ref={svg}
      viewBox={`0 0 ${width} ${height}`}
      aria-label="The operations of the proof on their processes, in the order of time"
    >
      <ArrowHeads />
      {bands.map(({ from, to, label }, at) => (
        <g key={label}>
          <rect class="band" x={x(from)} y={0} width={x(to) - x(from)} height={height - BOTTOM}>
            <title>{label}</title>
          </rect>
          <text class="band-name" x={x(from) + 6} y={15}>
            {shortenBetween(label, x(from), x(bands[at + 1]?.from ?? 1))}
          </text>
        </g>
      ))}
      {lanes.map((name, at) => {
        const y = TOP + at * LANE + 29
        return (
          <g key={name}>
            <line class="lane" x1={left} x2={width} y1={y} y2={y} />
            {name.split(', ').map((part, row, parts) => (
              <text key={part} class="lane-name" x={0} y={y + 4 + 14 * row - 7 * (parts.length - 1)}>
                {part}
              </text>
            ))}
          </g>
        )
      })}
      {marks.map(({ at, name, label }, position) => (
        <g key={label}>
          <line class="leader" x1={x(at)} x2={x(at)} y1={TOP - 6} y2={height - BOTTOM}>
            <title>{label}</title>
          </line>
          <text class="leader-name" x={x(at) + 5} y={TOP - 4}>
            {shortenBetween(name, x(at), x(marks[position + 1]?.at ?? 1))}
          </text>
        </g>
      ))}
      {before.map(({ from, to }) => (
        <path
          key={`${from} ${to}`}
          class="before"
          d={`M${bars[from]!.to} ${bars[from]!.y}L${bars[to]!.from} ${bars[to]!.y}`}
          marker-end="url(#arrow-before)"
        >
          <title>ended before the other began</title>
        </path>
      ))}
      <Bars drawing={drawing} view={view} layout={layout} />
      {edges.map((edge, at) => {
        const [a, b] = [edge.from, edge.to].map((bar) => {
          const { from, to, y } = bars[bar]!
          return { x: (from + to) / 2, y }
        })
        return <EdgeArrow key={at} edge={edge} {...curvedArrow(a!, b!, bendBetween(a!, b!))} />
      })}
      <Ticks drawing={drawing} layout={layout} />
    </svg>
  )
}

const Cross = ({ x, y }: Point): VNode => <path class="cross" d={`M${x} ${y}l10 10m0 -10l-10 10`} />

/** Explains the shapes that a drawing has. They share their styles with the drawing. */
export const DrawingLegend = ({ drawing: { bars, before } }: Pick<DrawingProps, 'drawing'>): VNode => {
  const entry = (text: string, width: number, shape: VNode): readonly [VNode, string] => [
    <svg class="sample" width={width} height={12} aria-hidden="true">
      {shape}
    </svg>,
    text,
  ]
  return (
    <Legend
      class="legend drawing-legend"
      entries={[
        ...OUTCOMES.filter((outcome) => bars.some((bar) => bar.outcome === outcome)).map((outcome) =>
          entry(outcome, 24, <rect class={`bar ${outcome}`} x={1} y={1} width={22} height={10} rx={3} />),
        ),
        ...(before.length === 0 ? [] : [['', '┈▸ ended before the other began'] as const]),
        ...(bars.some((bar) => bar.contradicts) ? [entry('contradicts the others', 12, <Cross x={1} y={1} />)] : []),
        ['', 'Time runs from left to right, not to scale.'],
      ]}
    />
  )
}

/** Shortens a label so that it ends before the next label starts. The positions are in px. */
const shortenBetween = (label: string, from: number, next: number): string =>
  shorten(label, Math.floor((next - from - 10) / CHARACTER))

/** Returns an arrow's control point: to the side if it crosses lanes, above or below if it stays in one. */
const bendBetween = (a: Point, b: Point): Point => {
  const isSameLane = a.y === b.y
  const side = a.y < b.y || (isSameLane && a.x < b.x) ? 1 : -1
  return {
    x: (a.x + b.x) / 2 + (isSameLane ? 0 : 26 * side),
    y: (a.y + b.y) / 2 + (isSameLane ? 34 * side : 0),
  }
}

/** Draws the bars with their labels above. A label is truncated where the next bar in its lane starts. */
const Bars = ({ drawing, view, layout }: DrawingProps & { readonly layout: Layout }) => {
  const { x, width } = layout
  const taken = drawing.lanes.map(() => x(0))
  return drawing.bars.map((bar, at) => {
    const { index, lane, outcome, label, contradicts } = bar
    const next = drawing.bars.slice(at + 1).find((other) => other.lane === lane)
    const right = next === undefined ? width - 4 : x(next.from) - 8
    // The contradicting operation has a bold label, so its characters are wider.
    const character = contradicts ? 1.25 * CHARACTER : CHARACTER
    const start = Math.max(taken[lane]!, Math.min(x(bar.from), right - label.length * character))
    const shown = shorten(label, Math.floor((right - start) / character + 0.01))
    taken[lane] = start + shown.length * character + 8
    const top = TOP + lane * LANE
    const end = Math.max(x(bar.from) + 6, x(bar.to))
    const says = `${label} (${outcome})${contradicts ? ': contradicts the other operations' : ''}`
    return (
      <SelectLink
        key={index}
        class={contradicts ? 'bar-group contradicts' : 'bar-group'}
        view={view}
        op={index}
        aria-label={`Show operation ${index} on the timeline: ${says}`}
      >
        <title>{says}</title>
        <text class="bar-name" x={start} y={top + 16}>
          {shown}
        </text>
        <rect class={`bar ${outcome}`} x={x(bar.from)} y={top + 23} width={end - x(bar.from)} height={12} rx={3} />
        {contradicts ? <Cross x={end + 4} y={top + 24} /> : null}
      </SelectLink>
    )
  })
}

/** Draws a tick for each invocation and completion, and labels it if there is room. */
const Ticks = ({ drawing, layout }: Pick<DrawingProps, 'drawing'> & { readonly layout: Layout }) => {
  const { x, width, height } = layout
  const y = height - BOTTOM
  let taken = 0
  return (
    <>
      <line class="axis" x1={x(0)} x2={width} y1={y} y2={y} />
      {drawing.ticks.map(({ at, label }) => {
        const half = (label.length * CHARACTER) / 2
        const centre = Math.min(Math.max(x(at), x(0) + half), width - half)
        const fits = centre - half >= taken
        if (fits) taken = centre + half + 12
        return (
          <g key={label}>
            <line class="axis" x1={x(at)} x2={x(at)} y1={y} y2={y + 4} />
            {fits ? (
              <text class="tick" x={centre} y={y + 18} text-anchor="middle">
                {label}
              </text>
            ) : null}
          </g>
        )
      })}
    </>
  )
}
