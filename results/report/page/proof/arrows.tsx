/** Arrows of drawings and graphs: `before` for real-time order, `edge` for the edges of a proof. */
import type { DrawnEdge } from '../../drawing.ts'

export interface Point {
  readonly x: number
  readonly y: number
}

/** SVG arrowhead markers. All drawings on a page can share them. */
export const ArrowHeads = () => (
  <defs>
    {['before', 'edge'].map((name) => (
      <marker
        key={name}
        id={`arrow-${name}`}
        viewBox="0 0 8 8"
        refX={7}
        refY={4}
        markerWidth={8}
        markerHeight={8}
        markerUnits="userSpaceOnUse"
        orient="auto"
      >
        <path class={`arrow-${name}`} d="M0 0 8 4 0 8Z" />
      </marker>
    ))}
  </defs>
)

interface EdgeArrowProps {
  readonly edge: DrawnEdge
  readonly from: Point
  readonly to: Point
  /** The curve's control point. Bending keeps the arrows A → B and B → A apart. */
  readonly bend: Point
}

export const EdgeArrow = ({ edge, from, to, bend }: EdgeArrowProps) => (
  <g class={`edge ${edge.relation}`}>
    <title>{edge.why}</title>
    <path
      d={`M${from.x} ${from.y}Q${bend.x} ${bend.y} ${to.x} ${to.y}`}
      marker-end="url(#arrow-edge)"
    />
    <text
      class="edge-name"
      x={(from.x + 2 * bend.x + to.x) / 4}
      y={(from.y + 2 * bend.y + to.y) / 4}
      text-anchor="middle"
    >
      {edge.relation}
    </text>
  </g>
)
