/** Draws a dependency cycle: a box per operation, a labelled arrow per edge, and the reasons below. */
import type { DrawnEdge } from '../../drawing.ts'
import type { Graph } from '../../graph.ts'
import { shorten } from '../canvas.ts'
import { SelectLink } from '../selection.tsx'
import type { View } from '../view-state.ts'
import { ArrowHeads, EdgeArrow } from './arrows.tsx'
import { layOutCycle } from './cycle-layout.ts'
import { useWidth } from './use-width.ts'

/** The average width of a label's characters, in px. */
const CHARACTER = 6.9

interface CycleGraphProps {
  readonly graph: Graph
  readonly view: View
}

export const CycleGraph = ({ graph: { nodes, cycle, support, supportCut }, view }: CycleGraphProps) => {
  const ring = cycle.length
  const { svg, width } = useWidth()
  const { height, box, centres, arrows } = layOutCycle(ring, width)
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
          ref={svg}
          viewBox={`0 0 ${width} ${height}`}
          aria-label={`A cycle of ${ring} operations; the reasons are listed below`}
        >
          <ArrowHeads />
          {cycle.map((edge, at) => (
            <EdgeArrow key={at} edge={edge} {...arrows[at]!} />
          ))}
          {nodes.slice(0, ring).map(({ index, name, label, outcome }, at) => {
            const { x, y } = centres[at]!
            const text = `${name}: ${label}`
            return (
              <SelectLink
                key={index}
                class="node"
                view={view}
                op={index}
                aria-label={`Show on the timeline: ${text}, ${outcome}`}
              >
                <title>{`${text} (${outcome})`}</title>
                <rect class={outcome} {...box} x={x - box.width / 2} y={y - box.height / 2} rx={6} />
                <text x={x} y={y + 4} text-anchor="middle">
                  {shorten(text, Math.floor((box.width - 12) / CHARACTER))}
                </text>
              </SelectLink>
            )
          })}
        </svg>
      </div>
      <figcaption>
        {reasons(cycle)}
        <p>So each of these operations would have to come before itself.</p>
        {support.length === 0 && supportCut === '' ? null : (
          <details>
            <summary>Evidence for these reasons</summary>
            {reasons(support)}
            {supportCut === '' ? null : <p class="quiet">{supportCut}</p>}
          </details>
        )}
      </figcaption>
    </figure>
  )
}
