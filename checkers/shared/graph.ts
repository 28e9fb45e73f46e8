/**
 * Directed graphs in typed arrays. `EdgeList` collects an edge list, and `buildDigraph` converts it to compressed
 * sparse rows.
 */
import { growArray, SMALL_LENGTH } from '../core/history/typed-arrays.ts'

/** An unordered edge list. Each relation is one bit, so a set of relations is a bit mask. */
export class EdgeList {
  length = 0
  from = new Int32Array(SMALL_LENGTH)
  to = new Int32Array(SMALL_LENGTH)
  relation = new Uint8Array(SMALL_LENGTH)

  constructor(
    /** The number of nodes. */
    public nodes: number,
  ) {}

  get bytes(): number {
    return this.from.length * 9
  }

  /** Amortised O(1); self-loops are dropped. */
  add(from: number, to: number, relation: number): void {
    if (from === to) return
    if (this.length === this.from.length) {
      this.from = growArray(this.from, Int32Array)
      this.to = growArray(this.to, Int32Array)
      this.relation = growArray(this.relation, Uint8Array)
    }
    this.from[this.length] = from
    this.to[this.length] = to
    this.relation[this.length++] = relation
  }

  /** Adds an auxiliary node, which may stand for many others, and returns its number. */
  node(): number {
    return this.nodes++
  }
}

export interface Digraph {
  readonly size: number
  /** A node's outgoing edges are the range [offset[node], offset[node + 1]). */
  readonly offset: Int32Array
  readonly to: Int32Array
  readonly relation: Uint8Array
}

/** Converts an edge list to adjacency arrays (compressed sparse rows). O(nodes + edges). */
export const buildDigraph = (edges: EdgeList): Digraph => {
  const { nodes, length, from } = edges
  const offset = new Int32Array(nodes + 1)
  for (let edge = 0; edge < length; edge++) offset[from[edge]! + 1]!++
  for (let node = 0; node < nodes; node++) offset[node + 1]! += offset[node]!
  const place = offset.slice()
  const to = new Int32Array(length)
  const relation = new Uint8Array(length)
  for (let edge = 0; edge < length; edge++) {
    const at = place[from[edge]!]!++
    to[at] = edges.to[edge]!
    relation[at] = edges.relation[edge]!
  }
  return { size: nodes, offset, to, relation }
}

/**
 * Kahn's algorithm (1962): a graph is acyclic if repeatedly removing nodes without incoming edges empties it. O(nodes +
 * edges)
 */
export const isAcyclic = ({ size, offset, to }: Digraph): boolean => {
  const waits = new Int32Array(size)
  for (let edge = 0; edge < to.length; edge++) waits[to[edge]!]!++
  const ready = new Int32Array(size)
  let found = 0
  for (let node = 0; node < size; node++) if (waits[node] === 0) ready[found++] = node
  for (let at = 0; at < found; at++) {
    const end = offset[ready[at]! + 1]!
    for (let edge = offset[ready[at]!]!; edge < end; edge++) if (--waits[to[edge]!]! === 0) ready[found++] = to[edge]!
  }
  return found === size
}

export const countDigraphBytes = ({ offset, to }: Digraph): number => offset.byteLength + to.length * 5
