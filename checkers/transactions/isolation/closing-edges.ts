/**
 * Finds the rw edges that form a cycle with dependency edges alone (Adya's G-single).
 *
 * An edge a -rw-> b does so if dependencies lead from b to a. These reachability queries run 32 at a time: each gets
 * one bit, which is set at b's component and propagated in topological order. For example, with b -ww-> c -wr-> a the
 * bit moves from b to c to a, so the edge closes a cycle. Each batch takes O(nodes + edges).
 */
import type { Components } from '../../shared/components.ts'
import type { Digraph } from '../../shared/graph.ts'

const BATCH_SIZE = 32

/**
 * The indexes in `edges` of the edges that close a cycle. If the budget runs out, it returns only some of them.
 * @param along the strongly connected components of the graph restricted to `relations`
 * @param maxVisits how many more edges to visit once a closing edge is known
 */
export const findClosingEdges = (
  graph: Digraph,
  along: Components,
  relations: number,
  edges: readonly (readonly [from: number, to: number])[],
  maxVisits: number,
): readonly number[] => {
  const { of } = along
  const closing: number[] = []
  const open: number[] = []
  edges.forEach(([from, to], index) => {
    if (of[from] === of[to]) closing.push(index)
    else if (of[to]! > of[from]!) open.push(index)
  })
  const span = (index: number): number => of[edges[index]![1]]! - of[edges[index]![0]]!
  open.sort((a, b) => span(a) - span(b))
  const marks = new Int32Array(along.count)
  let visits = 0
  for (let at = 0; at < open.length; at += BATCH_SIZE) {
    if (closing.length > 0 && visits > maxVisits) return closing
    const batch = open.slice(at, at + BATCH_SIZE)
    visits += propagateBits(
      graph,
      along,
      relations,
      batch.map((index) => edges[index]!),
      marks,
    )
    batch.forEach((index, bit) => {
      if ((marks[of[edges[index]![0]]!]! & (1 << bit)) !== 0) closing.push(index)
    })
    marks.fill(0)
  }
  return closing
}

/** Sets bit i on the components reachable from the target of edge i. @returns the number of edges visited */
const propagateBits = (
  { offset, to, relation }: Digraph,
  { of, nodes, start }: Components,
  relations: number,
  edges: readonly (readonly [from: number, to: number])[],
  marks: Int32Array,
): number => {
  let highest = 0
  let lowest = of.length
  edges.forEach(([from, end], bit) => {
    marks[of[end]!]! |= 1 << bit
    highest = Math.max(highest, of[end]!)
    lowest = Math.min(lowest, of[from]!)
  })
  let visits = 0
  for (let component = highest; component > lowest; component--) {
    const mark = marks[component]!
    if (mark === 0) continue
    for (let at = start[component]!; at < start[component + 1]!; at++) {
      const node = nodes[at]!
      const end = offset[node + 1]!
      visits += end - offset[node]!
      for (let edge = offset[node]!; edge < end; edge++)
        if ((relation[edge]! & relations) !== 0) marks[of[to[edge]!]!]! |= mark
    }
  }
  return visits
}
