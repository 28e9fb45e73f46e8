/**
 * Finds strongly connected components with Tarjan's algorithm (1972), using an explicit stack so that long paths cannot
 * overflow the call stack.
 *
 * A depth-first search numbers the nodes and tracks, for each node, the lowest number it can reach among the nodes that
 * have no component yet. A node that reaches nothing lower than itself is the root of a component. Components are
 * completed in reverse topological order: with the edges a → b, b → a and b → c, component 0 is {c} and component 1 is
 * {a, b}.
 *
 * O(nodes + edges).
 */
import { buildDigraph, type Digraph, EdgeList, isAcyclic } from './graph.ts'

export interface Components {
  /** The component of each node. Edges between components lead from larger numbers to smaller ones. */
  readonly of: Int32Array
  readonly count: number
  /** All nodes, grouped by component. */
  readonly nodes: Int32Array
  /** The offset of each component in `nodes`, followed by the total number of nodes. */
  readonly start: Int32Array
}

/** Finds the components, following only edges whose relation is in the bit mask `relations`. O(nodes + edges) */
export const findComponents = (graph: Digraph, relations: number): Components => {
  const search = new TarjanSearch(graph, relations)
  for (let node = 0; node < graph.size; node++) search.from(node)
  return search.result()
}

/** Whether the graph has a cycle, which is the case if any component has more than one node. */
export const isCyclic = ({ of, count }: Components): boolean => count < of.length

/** A strongly connected component with more than one node, which therefore contains a cycle. */
export interface CyclicComponent {
  readonly nodes: Int32Array
  /** Builds the component's subgraph, with nodes renumbered by their index in `nodes`. O(edges) */
  readonly graph: () => Digraph
}

/** Returns the strongly connected components that contain a cycle. O(nodes + edges). */
export const findCyclicComponents = (graph: Digraph): readonly CyclicComponent[] => {
  if (isAcyclic(graph)) return []
  const { of, count, nodes, start } = findComponents(graph, ~0)
  const found: CyclicComponent[] = []
  const place = new Int32Array(graph.size)
  for (let at = 0; at < nodes.length; at++) place[nodes[at]!] = at
  for (let component = 0; component < count; component++) {
    const begin = start[component]!
    const members = nodes.subarray(begin, start[component + 1]!)
    if (members.length === 1) continue
    const buildSubgraph = (): Digraph => {
      const edges = new EdgeList(members.length)
      members.forEach((node, from) => {
        for (let edge = graph.offset[node]!; edge < graph.offset[node + 1]!; edge++) {
          const to = graph.to[edge]!
          if (of[to] === component) edges.add(from, place[to]! - begin, graph.relation[edge]!)
        }
      })
      return buildDigraph(edges)
    }
    found.push({ nodes: members, graph: buildSubgraph })
  }
  return found
}

class TarjanSearch {
  private readonly of: Int32Array
  private readonly nodes: Int32Array
  private readonly start: Int32Array
  private count = 0
  private placed = 0
  /** Each node's preorder number, starting at 1, and its lowlink. */
  private readonly order: Int32Array
  private readonly low: Int32Array
  private readonly cursor: Int32Array
  /** The current search path, and Tarjan's stack of nodes that have no component yet. */
  private readonly path: Int32Array
  private readonly open: Int32Array
  private opened = 0
  private reached = 0

  constructor(
    private readonly graph: Digraph,
    private readonly relations: number,
  ) {
    const { size } = graph
    this.of = new Int32Array(size).fill(-1)
    this.nodes = new Int32Array(size)
    this.start = new Int32Array(size + 1)
    this.order = new Int32Array(size)
    this.low = new Int32Array(size)
    this.cursor = new Int32Array(size)
    this.path = new Int32Array(size)
    this.open = new Int32Array(size)
  }

  from(root: number): void {
    if (this.order[root] !== 0) return
    const { path, low } = this
    path[0] = root
    this.discover(root)
    for (let depth = 0; depth >= 0;) {
      const node = path[depth]!
      const next = this.nextUnvisited(node)
      if (next >= 0) {
        path[++depth] = next
        this.discover(next)
        continue
      }
      if (low[node] === this.order[node]) this.popComponent(node)
      const before = path[--depth]
      if (depth >= 0 && low[node]! < low[before!]!) low[before!] = low[node]!
    }
  }

  result(): Components {
    this.start[this.count] = this.placed
    return {
      of: this.of,
      count: this.count,
      nodes: this.nodes,
      start: this.start.subarray(0, this.count + 1),
    }
  }

  private discover(node: number): void {
    this.order[node] = ++this.reached
    this.low[node] = this.reached
    this.cursor[node] = this.graph.offset[node]!
    this.open[this.opened++] = node
  }

  /** The next unvisited successor of a node, or -1 if there is none. */
  private nextUnvisited(node: number): number {
    const { order, low, of, cursor, relations } = this
    const { offset, to, relation } = this.graph
    const end = offset[node + 1]!
    for (let edge = cursor[node]!; edge < end; edge++) {
      if ((relation[edge]! & relations) === 0) continue
      const next = to[edge]!
      if (order[next] === 0) {
        cursor[node] = edge + 1
        return next
      }
      if (of[next] === -1 && order[next]! < low[node]!) low[node] = order[next]!
    }
    cursor[node] = end
    return -1
  }

  private popComponent(root: number): void {
    this.start[this.count] = this.placed
    for (;;) {
      const node = this.open[--this.opened]!
      this.of[node] = this.count
      this.nodes[this.placed++] = node
      if (node === root) break
    }
    this.count++
  }
}
