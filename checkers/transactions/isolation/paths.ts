/**
 * Finds the shortest cycle through a given edge, by breadth-first search. Helper nodes are not transactions, so the
 * PASS edges that leave them count as length 0. To forbid two rw edges in a row, the search also tracks whether it
 * entered a node by an rw edge.
 */
import type { Digraph } from '../../shared/graph.ts'
import { PASS, RW } from '../../shared/relations.ts'

/** One edge of a cycle between transactions. */
export interface DependencyEdge {
  readonly from: number
  readonly to: number
  readonly relation: number
}

export interface CycleRules {
  /** A bit mask of the relations that the cycle may use. */
  readonly relations: number
  /** Whether two anti-dependencies may follow each other. */
  readonly adjacent: boolean
  /** If true, the first edge must be the only anti-dependency. */
  readonly single?: boolean
}

export class PathFinder {
  /** The number of edges visited so far. */
  visits = 0
  private readonly stamp: Int32Array
  private readonly distance: Int32Array
  private readonly parent: Int32Array
  private readonly by: Uint8Array
  private run = 0

  constructor(private readonly graph: Digraph) {
    const states = graph.size * 2
    this.stamp = new Int32Array(states)
    this.distance = new Int32Array(states)
    this.parent = new Int32Array(states)
    this.by = new Uint8Array(states)
  }

  /**
   * The shortest cycle that starts with `edge` and has fewer than `below` edges, if any. O(edges)
   * @param from the source of the edge, which must be a transaction
   */
  cycle(from: number, edge: number, rules: CycleRules, below: number): readonly DependencyEdge[] | undefined {
    const { graph, stamp, distance, parent, by } = this
    const { offset, to, relation } = graph
    const relations = rules.single === true ? rules.relations & ~RW : rules.relations
    this.run++
    const first = to[edge]! * 2 + (!rules.adjacent && relation[edge] === RW ? 1 : 0)
    const last = from * 2
    stamp[first] = this.run
    distance[first] = 1
    parent[first] = last
    by[first] = relation[edge]!
    let level = [first]
    for (let length = 1; level.length > 0 && length < below; length++) {
      const following: number[] = []
      for (let at = 0; at < level.length; at++) {
        const current = level[at]!
        if (distance[current] !== length) continue
        const node = current >> 1
        if (node === from && (current === last || rules.adjacent)) return this.steps(current, last)
        const after = current & 1
        const end = offset[node + 1]!
        for (let out = offset[node]!; out < end; out++) {
          const kind = relation[out]!
          if ((kind & relations) === 0) continue
          this.visits++
          if (kind === RW && after === 1) continue
          const isPass = kind === PASS
          const state = isPass ? after : kind === RW && !rules.adjacent ? 1 : 0
          const target = to[out]! * 2 + state
          const targetDistance = isPass ? length : length + 1
          if (stamp[target] === this.run && distance[target]! <= targetDistance) continue
          stamp[target] = this.run
          distance[target] = targetDistance
          parent[target] = current
          by[target] = kind
          if (isPass) level.push(target)
          else following.push(target)
        }
      }
      level = following
    }
    return undefined
  }

  private steps(end: number, start: number): readonly DependencyEdge[] {
    const { parent, by } = this
    const hops: DependencyEdge[] = []
    let current = end
    do {
      const from = parent[current]!
      hops.push({ from: from >> 1, to: current >> 1, relation: by[current]! })
      current = from
    } while (current !== start)
    const steps: DependencyEdge[] = []
    for (const { from, to, relation } of hops.toReversed()) {
      const before = steps.at(-1)
      if (relation === PASS && before !== undefined) steps[steps.length - 1] = { ...before, to }
      else steps.push({ from, to, relation })
    }
    return steps
  }
}

/** Whether the cycle visits no transaction twice. */
export const isSimplePath = (steps: readonly DependencyEdge[]): boolean =>
  new Set(steps.map(({ from }) => from)).size === steps.length
