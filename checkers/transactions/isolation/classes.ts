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
 * It repeats this with process edges, then with real-time edges. A class suppresses the classes that it implies.
 * Example: T1 -ww-> T2 -rw-> T1 is reported as G-single-item, and not also as G2-item.
 *
 * Each pass over components is linear. The search for the shortest example has a budget; beyond it, a longer cycle is
 * shown.
 */
import { type Components, findComponents, isCyclic } from '../../shared/components.ts'
import { buildDigraph, type Digraph, EdgeList } from '../../shared/graph.ts'
import { PASS, PROCESS, REALTIME, RW, WR, WW } from '../../shared/relations.ts'
import { binarySearch } from '../../shared/sorting.ts'
import { findClosingEdges } from './closing-edges.ts'
import { type CycleRules, type DependencyEdge, isSimplePath, PathFinder } from './paths.ts'

export interface ClassifiedCycle {
  readonly type: string
  /** Empty if no example was requested. */
  readonly steps: readonly DependencyEdge[]
}

/**
 * A cycle may use dependency edges only, process edges too, or real-time edges too. Each case adds a suffix to the
 * class name.
 */
const orders = [
  { suffix: '', order: 0, newest: 0 },
  { suffix: '-process', order: PROCESS, newest: PROCESS },
  { suffix: '-realtime', order: PROCESS | REALTIME, newest: REALTIME },
]

/** How many edges to visit in search of a shorter cycle once a cycle is known. */
const MAX_EDGE_VISITS = 400_000

/**
 * The cycle classes of a component, worst first. O(nodes + edges), plus the searches for cycles.
 * @param wanted whether to find an example of a class
 */
export const classifyCycles = (graph: Digraph, wanted: (type: string) => boolean): readonly ClassifiedCycle[] =>
  new CycleClassifier(graph, wanted).findAll()

class CycleClassifier {
  private readonly cycles: ClassifiedCycle[] = []
  private readonly paths: PathFinder
  /** Which classes (G0, G1c, G-single, G-nonadjacent, G2) have been found so far. */
  private hasG0 = false
  private hasG1c = false
  private hasGSingle = false
  private hasGNonadjacent = false
  private hasG2 = false

  constructor(
    private readonly graph: Digraph,
    private readonly wanted: (type: string) => boolean,
  ) {
    this.paths = new PathFinder(graph)
  }

  findAll(): readonly ClassifiedCycle[] {
    const kinds = this.graph.relation.reduce((all, one) => all | one, 0)
    for (const { suffix, order, newest } of orders) {
      if ((kinds & newest) !== newest) continue
      this.findDependencyCycles(suffix, order)
      if (!this.hasGSingle) this.findAntiDependencyCycles(suffix, order)
    }
    return this.cycles
  }

  private findDependencyCycles(suffix: string, order: number): void {
    if (this.hasG0) return
    const writes = findComponents(this.graph, WW | order | PASS)
    if (isCyclic(writes)) {
      this.hasG0 = true
      this.addCycle(`G0${suffix}`, this.edgesWithinComponents(writes, WW), WW | order)
      return
    }
    if (this.hasG1c) return
    const reads = this.edgesWithinComponents(findComponents(this.graph, WW | WR | order | PASS), WR)
    if (reads.length === 0) return
    this.hasG1c = true
    this.addCycle(`G1c${suffix}`, reads, WW | WR | order)
  }

  private findAntiDependencyCycles(suffix: string, order: number): void {
    const relations = WW | WR | RW | order
    const every = this.edgesWithinComponents(findComponents(this.graph, relations | PASS), RW)
    if (every.length === 0) return
    const nonadjacentEdges = this.findNonadjacentEdges(relations)
    if (nonadjacentEdges.length > 0) {
      const dependencyComponents = findComponents(this.graph, WW | WR | order | PASS)
      const pairs = nonadjacentEdges.map((edge) => [this.sourceNode(edge), this.graph.to[edge]!] as const)
      const closing = findClosingEdges(this.graph, dependencyComponents, WW | WR | order | PASS, pairs, MAX_EDGE_VISITS)
      if (closing.length > 0) {
        this.hasGSingle = true
        const edges = closing.map((index) => nonadjacentEdges[index]!)
        this.addCycle(`G-single-item${suffix}`, edges, relations, { single: true })
        return
      }
      if (!this.hasGNonadjacent && this.hasSimpleCycle(nonadjacentEdges, relations, dependencyComponents)) {
        this.hasGNonadjacent = true
        this.addCycle(`G-nonadjacent-item${suffix}`, nonadjacentEdges, relations, {
          adjacent: false,
        })
      }
    }
    if (this.hasG2 || this.hasGNonadjacent) return
    this.hasG2 = true
    this.addCycle(`G2-item${suffix}`, every, relations)
  }

  /** The edges of a relation whose two ends are in the same component. */
  private edgesWithinComponents({ of }: Components, relation: number): readonly number[] {
    const { size, offset, to, relation: relations } = this.graph
    const found: number[] = []
    for (let node = 0; node < size; node++)
      for (let edge = offset[node]!; edge < offset[node + 1]!; edge++)
        if (relations[edge] === relation && of[node] === of[to[edge]!]) found.push(edge)
    return found
  }

  /**
   * Finds the rw edges that lie on a closed walk with no two rw edges in a row. To forbid two in a row, each node is
   * split into two copies: rw edges lead to the second copy, which has no outgoing rw edges.
   */
  private findNonadjacentEdges(relations: number): readonly number[] {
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
   * Whether one of the rw edges lies on a simple G-nonadjacent cycle, not just on a closed walk. The two can differ
   * only if the graph also has a cycle without rw edges (G0 or G1c), which the walk may pass through.
   */
  private hasSimpleCycle(edges: readonly number[], relations: number, dependencyComponents: Components): boolean {
    if (!isCyclic(dependencyComponents)) return true
    const steps = this.findShortestCycle(edges, { relations: relations | PASS, adjacent: false })
    return steps !== undefined && isSimplePath(steps)
  }

  private addCycle(type: string, edges: readonly number[], relations: number, rules: Partial<CycleRules> = {}): void {
    const all = { relations: relations | PASS, adjacent: true, ...rules }
    const steps = this.wanted(type) ? this.findShortestCycle(edges, all)! : []
    this.cycles.push({ type, steps })
  }

  /** The shortest cycle through any of the edges that can be found within the budget. */
  private findShortestCycle(edges: readonly number[], rules: CycleRules): readonly DependencyEdge[] | undefined {
    const { paths } = this
    const minLength = rules.adjacent ? 2 : 4
    const until = paths.visits + MAX_EDGE_VISITS
    let best: readonly DependencyEdge[] | undefined
    for (const edge of edges) {
      const below = best?.length ?? Number.POSITIVE_INFINITY
      best = paths.cycle(this.sourceNode(edge), edge, rules, below) ?? best
      if (best !== undefined && (best.length === minLength || paths.visits > until)) break
    }
    return best
  }

  /** The source node of an edge. */
  private sourceNode(edge: number): number {
    const { offset, size } = this.graph
    return binarySearch(0, size, (node) => offset[node + 1]! > edge)
  }
}
