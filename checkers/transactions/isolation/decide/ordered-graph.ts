/**
 * A directed graph that maintains a topological order as edges are added and removed (Marchetti-Spaccamela, Nanni and
 * Rohnert 1996; Pearce and Kelly 2006).
 *
 * A new edge that points backwards needs a search only between the positions of its ends. If the search from its target
 * reaches its source, the edge would close a cycle. Otherwise the nodes found move past the source, or the source and
 * its ancestors move before the target if they are fewer.
 *
 * Example: the order is a, b, c, d, with the edge a -> b. Inserting c -> a gives c, a, b, d.
 *
 * An insertion is linear in the nodes between the two positions and their edges. Removing the newest edge is O(1).
 */
import { growArray, NONE } from '../../../core/history/typed-arrays.ts'
import type { SearchBudget } from './budget.ts'

/** Edge labels >= 0 are solver literals. KNOWN marks an edge that follows from the reads alone. */
export const KNOWN_EDGE = -1
export const SESSION_EDGE = -2
export const REAL_TIME_EDGE = -3
export const INFERRED = -4
const REMOVED = -5

const BYTES_PER_NODE = 40
const BYTES_PER_EDGE = 20

export class OrderedGraph {
  /** The position of each node, and the node at each position. */
  readonly position: Int32Array
  readonly nodeAt: Int32Array
  /** The lowest position that has changed since the caller last reset this field. */
  changedFrom = 0

  edges = 0
  from: Int32Array
  to: Int32Array
  label: Int32Array
  /** Each node has a linked list of incoming edges and one of outgoing edges. */
  readonly firstIn: Int32Array
  nextIn: Int32Array
  private readonly firstOut: Int32Array
  private nextOut: Int32Array

  /**
   * The visited marks of graph searches. A node is visited if its entry equals the current `search` number, so the
   * array is never cleared.
   */
  private readonly mark: Int32Array
  private search = 0
  private readonly queue: Int32Array
  private readonly reachedBy: Int32Array
  private found = 0

  constructor(
    readonly size: number,
    expectedEdges: number,
    private readonly budget: SearchBudget,
  ) {
    const capacity = expectedEdges + 16
    budget.hold(size * BYTES_PER_NODE + capacity * BYTES_PER_EDGE)
    this.position = new Int32Array(size)
    this.nodeAt = new Int32Array(size)
    this.firstIn = new Int32Array(size).fill(NONE)
    this.firstOut = new Int32Array(size).fill(NONE)
    this.mark = new Int32Array(size)
    this.queue = new Int32Array(size)
    this.reachedBy = new Int32Array(size)
    this.from = new Int32Array(capacity)
    this.to = new Int32Array(capacity)
    this.label = new Int32Array(capacity)
    this.nextIn = new Int32Array(capacity)
    this.nextOut = new Int32Array(capacity)
  }

  /** Adds an edge and leaves the order as it is. Call `sort` afterwards. */
  add(from: number, to: number, label: number): void {
    if (this.edges === this.from.length) this.grow()
    const edge = this.edges++
    this.from[edge] = from
    this.to[edge] = to
    this.label[edge] = label
    this.nextOut[edge] = this.firstOut[from]!
    this.nextIn[edge] = this.firstIn[to]!
    this.firstOut[from] = edge
    this.firstIn[to] = edge
  }

  /**
   * Adds an edge and repairs the order. If the edge would close a cycle, it returns the cycle's other edges instead.
   */
  insert(from: number, to: number, label: number): number[] | undefined {
    const low = this.position[to]!
    const high = this.position[from]!
    if (low < high) {
      const path = this.findPath(to, from)
      if (path !== undefined) return path
      const descendants = this.search
      if (this.found > 1 && this.markAncestors(from, low, this.found)) this.moveMarked(high, low, -1, this.search)
      else this.moveMarked(low, high, 1, descendants)
      this.changedFrom = Math.min(this.changedFrom, low)
    }
    this.add(from, to, label)
    return undefined
  }

  removeNewest(): void {
    const edge = --this.edges
    this.firstOut[this.from[edge]!] = this.nextOut[edge]!
    this.firstIn[this.to[edge]!] = this.nextIn[edge]!
  }

  /** Removes the node's incoming and outgoing edges that have this label. */
  removeAround(node: number, label: number): void {
    for (let edge = this.firstOut[node]!; edge !== NONE; edge = this.nextOut[edge]!)
      if (this.label[edge] === label) this.label[edge] = REMOVED
    for (let edge = this.firstIn[node]!; edge !== NONE; edge = this.nextIn[edge]!)
      if (this.label[edge] === label) this.label[edge] = REMOVED
  }

  /** The edges of a shortest path, last edge first. @param below use only edges older than this one */
  findPath(start: number, goal: number, below = this.edges): number[] | undefined {
    const { mark, queue, reachedBy, position, firstOut, nextOut, to, label } = this
    const search = ++this.search
    const high = position[goal]!
    let [found, steps] = [1, 0]
    queue[0] = start
    mark[start] = search
    for (let at = 0; at < found && mark[goal] !== search; at++)
      for (let edge = firstOut[queue[at]!]!; edge !== NONE; edge = nextOut[edge]!) {
        const next = to[edge]!
        steps++
        if (position[next]! > high || mark[next] === search) continue
        if (label[edge] === REMOVED || edge >= below) continue
        mark[next] = search
        reachedBy[next] = edge
        queue[found++] = next
      }
    this.found = found
    this.budget.spend(steps)
    if (mark[goal] !== search) return undefined
    const path: number[] = []
    for (let node = goal; node !== start; node = this.from[reachedBy[node]!]!) path.push(reachedBy[node]!)
    return path
  }

  /**
   * Sorts topologically by depth-first search, following `preferred` as far as the edges allow. O(nodes + edges)
   * @param breakCycle receives the edges of a cycle, and returns whether it removed one of them
   * @returns false if a cycle remains, in which case the order is unchanged
   */
  sort(preferred: Int32Array, breakCycle: (cycle: number[]) => boolean): boolean {
    const { size, mark, queue: stack, reachedBy: edgeAt, firstIn, nextIn, from, label } = this
    const [open, placed] = [++this.search, ++this.search]
    const order = new Int32Array(size)
    let count = 0
    this.budget.spend(size + this.edges)
    for (let at = 0; at < size; at++) {
      let depth = -1
      for (let next = preferred[at]!; depth >= 0 || mark[preferred[at]!] !== placed;) {
        if (next !== NONE) {
          stack[++depth] = next
          edgeAt[depth] = firstIn[next]!
          mark[next] = open
        }
        let edge = edgeAt[depth]!
        while (edge !== NONE && (mark[from[edge]!] === placed || label[edge] === REMOVED)) edge = nextIn[edge]!
        edgeAt[depth] = edge
        next = edge === NONE ? NONE : from[edge]!
        if (next === NONE) {
          mark[stack[depth]!] = placed
          order[count++] = stack[depth--]!
        } else if (mark[next] === open) {
          this.budget.spend(depth * 10)
          const start = stack.lastIndexOf(next, depth)
          if (!breakCycle([...edgeAt.subarray(start, depth + 1)])) return false
          for (; depth >= start; depth--) mark[stack[depth]!] = 0
        }
      }
    }
    this.nodeAt.set(order)
    for (let at = 0; at < size; at++) this.position[order[at]!] = at
    this.changedFrom = 0
    return true
  }

  /**
   * Marks `start` and its ancestors at positions >= `low`.
   * @returns false if it gave up after marking `maxNodes` nodes
   */
  private markAncestors(start: number, low: number, maxNodes: number): boolean {
    const { mark, queue, position, firstIn, nextIn, from, label } = this
    const search = ++this.search
    let found = 1
    queue[0] = start
    mark[start] = search
    for (let at = 0; at < found; at++)
      for (let edge = firstIn[queue[at]!]!; edge !== NONE; edge = nextIn[edge]!) {
        const next = from[edge]!
        if (position[next]! < low || mark[next] === search || label[edge] === REMOVED) continue
        mark[next] = search
        queue[found++] = next
        if (found >= maxNodes) return false
      }
    return true
  }

  /**
   * Moves the marked nodes at positions `first` to `last` to the `last` end of that range. Marked nodes keep their
   * relative order, and so do unmarked nodes.
   */
  private moveMarked(first: number, last: number, step: 1 | -1, search: number): void {
    const { nodeAt, position, mark, queue } = this
    let [free, carried] = [first, 0]
    for (let at = first; at !== last + step; at += step) {
      const node = nodeAt[at]!
      if (mark[node] === search) queue[carried++] = node
      else {
        nodeAt[free] = node
        position[node] = free
        free += step
      }
    }
    for (let at = 0; at < carried; at++, free += step) {
      nodeAt[free] = queue[at]!
      position[queue[at]!] = free
    }
    this.budget.spend(Math.abs(last - first))
  }

  private grow(): void {
    this.budget.hold(this.from.length * BYTES_PER_EDGE)
    this.from = growArray(this.from, Int32Array)
    this.to = growArray(this.to, Int32Array)
    this.label = growArray(this.label, Int32Array)
    this.nextIn = growArray(this.nextIn, Int32Array)
    this.nextOut = growArray(this.nextOut, Int32Array)
  }
}
