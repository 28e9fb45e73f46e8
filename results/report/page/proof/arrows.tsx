/** Arrows of drawings and graphs: `before` for real-time order, `edge` for the edges of a proof. */
import type { DrawnEdge } from '../../drawing.ts'
import type { ArrowShape } from './arrow-shape.ts'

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

export const EdgeArrow = ({ edge, path, label }: ArrowShape & { readonly edge: DrawnEdge }) => (
  <g class={`edge ${edge.relation}`}>
    <title>{edge.why}</title>
    <path d={path} marker-end="url(#arrow-edge)" />
    <text class="edge-name" x={label.x} y={label.y} text-anchor="middle">
      {edge.relation}
    </text>
  </g>
)
