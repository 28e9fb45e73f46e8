/**
 * Finds the classes of cycles in a strongly connected component of the dependency graph, with one example of each (Adya
 * 1999; Elle, Kingsbury and Alvaro 2020).
 *
 * Instead of enumerating cycles, it computes the strongly connected components of subgraphs:
 * - G0: a ww edge stays inside a component of the ww edges.
 * - G1c: a wr edge stays inside a component of the ww and wr edges.
 * - G-single: ww and wr edges lead from the target of an rw edge back to its source (`closing-edges.ts`).
 * - G-nonadjacent: an rw edge is on a cycle in which no two rw edges are adjacent.
 * - G2: an rw edge is on any cycle.
 *
 * It repeats this with process edges, then with real-time edges. A class suppresses the classes that it implies. Example: T1
 * -ww-> T2 -rw-> T1 is reported as G-single-item, and not also as G2-item.
 *
 * Each pass over components is linear. The search for the shortest example has a budget; beyond it, a longer cycle is shown.
 */
import { type Components, findComponents, isCyclic } from '../../shared/components.ts'
import { buildDigraph, type Digraph, EdgeList } from '../../shared/graph.ts'
import { PASS, PROCESS, REALTIME, RW, WR, WW } from '../../shared/relations.ts'
import { binarySearch } from '../../shared/sorting.ts'
import { findClosingEdges } from './closing-edges.ts'
import { isSimple, Paths, type Rules, type Step } from './paths.ts'

export interface Cycle {
  readonly type: string
  /** Empty if no example was requested. */
  readonly steps: readonly Step[]
}

/** The extra orders that a class may use, and the suffix that each adds to its name. */
const orders = [
  { suffix: '', order: 0, newest: 0 },
  { suffix: '-process', order: PROCESS, newest: PROCESS },
  { suffix: '-realtime', order: PROCESS | REALTIME, newest: REALTIME },
]

/** How many edges to visit in search of a shorter cycle once a cycle is known. */
const BUDGET = 400_000

/**
 * The cycle classes of a component, worst first. O(nodes + edges), plus the searches for cycles.
 * @param wanted whether to find an example of a class
 */
export const classesOf = (graph: Digraph, wanted: (type: string) => boolean): readonly Cycle[] =>
  new Classes(graph, wanted).all()

class Classes {
  private readonly cycles: Cycle[] = []
  private readonly paths: Paths
  /** The classes found so far, with the current extra orders or fewer. */
  private writes = false
  private dependencies = false
  private single = false
  private nonadjacent = false
  private adjacent = false

  constructor(
    private readonly graph: Digraph,
    private readonly wanted: (type: string) => boolean,
  ) {
    this.paths = new Paths(graph)
  }

  all(): readonly Cycle[] {
    const kinds = this.graph.relation.reduce((all, one) => all | one, 0)
    for (const { suffix, order, newest } of orders) {
      if ((kinds & newest) !== newest) continue
      this.ofDependencies(suffix, order)
      if (!this.single) this.ofAntiDependencies(suffix, order)
    }
    return this.cycles
  }

  private ofDependencies(suffix: string, order: number): void {
    if (this.writes) return
    const writes = findComponents(this.graph, WW | order | PASS)
    if (isCyclic(writes)) {
      this.writes = true
      this.show(`G0${suffix}`, this.within(writes, WW), WW | order)
      return
    }
    if (this.dependencies) return
    const reads = this.within(findComponents(this.graph, WW | WR | order | PASS), WR)
    if (reads.length === 0) return
    this.dependencies = true
    this.show(`G1c${suffix}`, reads, WW | WR | order)
  }

  private ofAntiDependencies(suffix: string, order: number): void {
    const relations = WW | WR | RW | order
    const every = this.within(findComponents(this.graph, relations | PASS), RW)
    if (every.length === 0) return
    const apart = this.apart(relations)
    if (apart.length > 0) {
      const along = findComponents(this.graph, WW | WR | order | PASS)
      const pairs = apart.map((edge) => [this.beginning(edge), this.graph.to[edge]!] as const)
      const closing = findClosingEdges(this.graph, along, WW | WR | order | PASS, pairs, BUDGET)
      if (closing.length > 0) {
        this.single = true
        const edges = closing.map((place) => apart[place]!)
        this.show(`G-single-item${suffix}`, edges, relations, { single: true })
        return
      }
      if (!this.nonadjacent && this.simple(apart, relations, along)) {
        this.nonadjacent = true
        this.show(`G-nonadjacent-item${suffix}`, apart, relations, { adjacent: false })
      }
    }
    if (this.adjacent || this.nonadjacent) return
    this.adjacent = true
    this.show(`G2-item${suffix}`, every, relations)
  }

  /** The edges of a relation whose two ends are in the same component. */
  private within({ of }: Components, relation: number): readonly number[] {
    const { size, offset, to, relation: relations } = this.graph
    const found: number[] = []
    for (let node = 0; node < size; node++)
      for (let edge = offset[node]!; edge < offset[node + 1]!; edge++)
        if (relations[edge] === relation && of[node] === of[to[edge]!]) found.push(edge)
    return found
  }

  /**
   * The rw edges on closed walks without adjacent rw edges. Each node is split in two: an rw edge leads to the second copy,
   * which has no outgoing rw edges.
   */
  private apart(relations: number): readonly number[] {
    const { size, offset, to, relation } = this.graph
    const edges = new EdgeList(size * 2)
    for (let node = 0; node < size; node++)
      for (let edge = offset[node]!; edge < offset[node + 1]!; edge++) {
        const kind = relation[edge]!
        if (((relations | PASS) & kind) === 0) continue
        const target = to[edge]! * 2
        if (kind === RW) edges.add(node * 2, target + 1, kind)
        else {
          edges.add(node * 2, target, kind)
          edges.add(node * 2 + 1, kind === PASS ? target + 1 : target, kind)
        }
      }
    const { of } = findComponents(buildDigraph(edges), relations | PASS)
    const found: number[] = []
    for (let node = 0; node < size; node++)
      for (let edge = offset[node]!; edge < offset[node + 1]!; edge++)
        if (relation[edge] === RW && of[node * 2] === of[to[edge]! * 2 + 1]) found.push(edge)
    return found
  }

  /**
   * Whether such a closed walk is a simple cycle. One always is if the graph has no cycle without rw edges; otherwise the
   * walk may pass through that cycle, which is a worse anomaly.
   */
  private simple(edges: readonly number[], relations: number, along: Components): boolean {
    if (!isCyclic(along)) return true
    const steps = this.shortest(edges, { relations: relations | PASS, adjacent: false })
    return steps !== undefined && isSimple(steps)
  }

  private show(
    type: string,
    edges: readonly number[],
    relations: number,
    rules: Partial<Rules> = {},
  ): void {
    const all = { relations: relations | PASS, adjacent: true, ...rules }
    const steps = this.wanted(type) ? this.shortest(edges, all)! : []
    this.cycles.push({ type, steps })
  }

  /** The shortest cycle through any of the edges that can be found within the budget. */
  private shortest(edges: readonly number[], rules: Rules): readonly Step[] | undefined {
    const { paths } = this
    const least = rules.adjacent ? 2 : 4
    const until = paths.looks + BUDGET
    let best: readonly Step[] | undefined
    for (const edge of edges) {
      const below = best?.length ?? Number.POSITIVE_INFINITY
      best = paths.cycle(this.beginning(edge), edge, rules, below) ?? best
      if (best !== undefined && (best.length === least || paths.looks > until)) break
    }
    return best
  }

  /** The source node of an edge. */
  private beginning(edge: number): number {
    const { offset, size } = this.graph
    return binarySearch(0, size, (node) => offset[node + 1]! > edge)
  }
}
