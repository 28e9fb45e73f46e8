/** Draws a dependency cycle: the operations clockwise on a ring, a labelled arrow per edge, and the reasons below. */
import type { DrawnEdge } from '../../drawing.ts'
import type { Graph } from '../../graph.ts'
import { shorten } from '../canvas.ts'
import type { View } from '../view-state.ts'
import { ArrowHeads, EdgeArrow, type Point } from './arrows.tsx'

const WIDTH = 1040
const BOX = { width: 230, height: 40 }

interface CycleGraphProps {
  readonly graph: Graph
  readonly view: View
}

export const CycleGraph = ({ graph: { nodes, cycle, support }, view }: CycleGraphProps) => {
  const ring = cycle.length
  const height = ring < 3 ? 210 : Math.min(760, 170 + ring * 52)
  const centres = cycle.map((_, at): Point => {
    const angle = (2 * Math.PI * at) / ring + (ring < 3 ? Math.PI : -Math.PI / 2)
    return {
      x: WIDTH / 2 + Math.cos(angle) * (WIDTH / 2 - BOX.width / 2 - 10),
      y: height / 2 + Math.sin(angle) * (height / 2 - BOX.height / 2 - 10),
    }
  })
  const reasons = (edges: readonly DrawnEdge[]) => (
    <ol class="reasons-list">
      {edges.map(({ from, to, relation, why }, at) => (
        <li key={at}>
          <strong>{`${nodes[from]!.name} → ${nodes[to]!.name}`}</strong>
          {` (${relation}) `}
          <bdi>{why}</bdi>
        </li>
      ))}
    </ol>
  )
  return (
    <figure class="cycle">
      <div class="scroll">
        <svg
          class="graph"
          viewBox={`0 0 ${WIDTH} ${height}`}
          aria-label={`A cycle of ${ring} operations; the reasons are listed below`}
        >
          <ArrowHeads />
          {cycle.map((edge, at) => {
            const [from, to] = [centres[edge.from]!, centres[edge.to]!]
            const bend = bendOutside(from, to)
            const ends = { from: leaveBox(from, bend), to: leaveBox(to, bend) }
            return <EdgeArrow key={at} edge={edge} bend={bend} {...ends} />
          })}
          {nodes.slice(0, ring).map(({ index, name, label, outcome }, at) => {
            const { x, y } = centres[at]!
            const text = `${name}  ${label}`
            return (
              <a
                key={index}
                class="node"
                href={`#op=${index}`}
                aria-label={`Show on the timeline: ${text}, ${outcome}`}
                onClick={(event) => {
                  event.preventDefault()
                  view.select(index)
                }}
              >
                <title>{`${text} (${outcome})`}</title>
                <rect
                  class={outcome}
                  {...BOX}
                  x={x - BOX.width / 2}
                  y={y - BOX.height / 2}
                  rx={6}
                />
                <text x={x} y={y + 4} text-anchor="middle">
                  {shorten(text, 34)}
                </text>
              </a>
            )
          })}
        </svg>
      </div>
      <figcaption>
        {reasons(cycle)}
        <p>So each of these operations would have to come before itself.</p>
        {support.length === 0 ? null : (
          <details>
            <summary>Evidence for these reasons</summary>
            {reasons(support)}
          </details>
        )}
      </figcaption>
    </figure>
  )
}

/** Returns a control point to the left of the line from `a` to `b`, which is outside a clockwise ring. */
const bendOutside = (a: Point, b: Point): Point => {
  const length = Math.hypot(b.x - a.x, b.y - a.y) || 1
  const distance = Math.min(60, length / 5)
  return {
    x: (a.x + b.x) / 2 + ((b.y - a.y) / length) * distance,
    y: (a.y + b.y) / 2 - ((b.x - a.x) / length) * distance,
  }
}

/** Returns the point at which a line from a box's `centre` to `towards` crosses the edge of the box. */
const leaveBox = (centre: Point, towards: Point): Point => {
  const [dx, dy] = [towards.x - centre.x, towards.y - centre.y]
  const scale = Math.min(
    BOX.width / 2 / Math.max(1e-9, Math.abs(dx)),
    BOX.height / 2 / Math.max(1e-9, Math.abs(dy)),
  )
  return { x: centre.x + dx * scale, y: centre.y + dy * scale }
}
