/**
 * Finds one short cycle in each strongly connected component, to serve as a proof.
 *
 * A breadth-first search from a node finds the shortest cycle through that node. The search is repeated from up to
 * `STARTS` evenly spaced nodes, and each one stops at the length of the best cycle so far. For example, the component
 * with the edges a → b → c → a and c → b yields the cycle b, c. O(STARTS · (nodes + edges)).
 */
import { findCyclicComponents } from './components.ts'
import type { Digraph } from './graph.ts'

/** The maximum number of start nodes per component. In a larger component, the cycle found may not be the shortest. */
const STARTS = 64

/** The nodes of a cycle, in order. The first node is not repeated at the end. */
export type Cycle = readonly number[]

/**
 * Returns one cycle from each of the first `maxCycles` cyclic components, and the total number of cyclic components.
 */
export const findShortCycles = (
  graph: Digraph,
  maxCycles: number,
): { readonly cycles: readonly Cycle[]; readonly total: number } => {
  const all = findCyclicComponents(graph)
  const cycles = all
    .slice(0, maxCycles)
    .map((component) => findShortestCycle(component.graph()).map((at) => component.nodes[at]!))
  return { cycles, total: all.length }
}

/** The shortest cycle through any of the sampled start nodes of a strongly connected graph. */
const findShortestCycle = (graph: Digraph): Cycle => {
  const step = Math.max(1, Math.ceil(graph.size / STARTS))
  let best: Cycle | undefined
  for (let from = 0; from < graph.size; from += step) {
    const cycle = findCycleThrough(graph, from, best?.length ?? graph.size + 1)
    if (cycle !== undefined) best = cycle
    if (best?.length === 2) break
  }
  return best!
}

/** The shortest cycle through `from`, if it has fewer than `below` nodes. */
const findCycleThrough = ({ offset, to, size }: Digraph, from: number, below: number): Cycle | undefined => {
  const before = new Int32Array(size).fill(-1)
  let reached = [from]
  for (let length = 1; length < below && reached.length > 0; length++) {
    const next: number[] = []
    for (const node of reached)
      for (let edge = offset[node]!; edge < offset[node + 1]!; edge++) {
        const target = to[edge]!
        if (target === from) return traceBack(before, node, from)
        if (before[target] !== -1) continue
        before[target] = node
        next.push(target)
      }
    reached = next
  }
  return undefined
}

const traceBack = (before: Int32Array, last: number, from: number): Cycle => {
  const cycle = [last]
  for (let node = last; node !== from;) {
    node = before[node]!
    cycle.push(node)
  }
  return cycle.reverse()
}
