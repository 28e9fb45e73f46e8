/** Sorts the nodes of a block graph topologically, and finds cycles. */
import { NONE } from '../../core/history/history.ts'
import type { BlockGraph } from './block-graph.ts'

/**
 * Returns a topological order of all nodes, or a short cycle that repeats its first node at the end. O(n log n).
 *
 * @param rank a priority per block: of several ready writes, the lowest goes first. Without it the sort takes O(n).
 */
export const sortTopologically = (order: BlockGraph, rank?: Float64Array): Int32Array | readonly number[] => {
  const sorting = new TopologicalSorter(order, rank)
  sorting.sortReadyNodes()
  return sorting.size === order.nodes ? sorting.sorted : sorting.cycle()
}

/** How many cycles to break before giving up on a guessed block order. */
const MAX_BROKEN_CYCLES = 64

/**
 * Sorts a graph that contains guessed edges. Returns a topological order if there is one. Otherwise it breaks each
 * cycle by ignoring its cheapest guessed edge, and returns those edges.
 *
 * @param guessed number of the first guessed edge
 */
export const sortWithGuesses = (
  order: BlockGraph,
  guessed: number,
  cost: (edge: number) => number,
): Int32Array | readonly number[] => {
  const sorting = new TopologicalSorter(order, undefined)
  const broken: number[] = []
  for (;;) {
    sorting.sortReadyNodes()
    if (sorting.size === order.nodes) return broken.length === 0 ? sorting.sorted : broken
    let cheapest: number | undefined
    for (const edge of order.along(sorting.cycle()))
      if (edge >= guessed && (cheapest === undefined || cost(edge) < cost(cheapest))) cheapest = edge
    if (cheapest === undefined) return broken
    broken.push(cheapest)
    if (broken.length === MAX_BROKEN_CYCLES) return broken
    order.leaveOut(cheapest)
    sorting.release(order.blocks.head[order.after[cheapest]!]!)
  }
}

/** Kahn's algorithm, which can continue after an edge was removed. */
class TopologicalSorter {
  readonly sorted: Int32Array
  size = 0
  /** For each node, the number of its predecessors that are not sorted yet. */
  private readonly waits: Int32Array
  /** The cycle search starts at this node. All nodes with a lower number have no unsorted predecessors. */
  private firstWaiting = 0
  private readonly ready: number[] = []
  private readonly heads: Heap | undefined

  constructor(
    private readonly order: BlockGraph,
    rank: Float64Array | undefined,
  ) {
    this.sorted = new Int32Array(order.nodes)
    this.waits = new Int32Array(order.nodes)
    this.heads = rank && new Heap(rank)
    const count = (to: number): void => {
      this.waits[to]!++
    }
    for (let node = 0; node < order.nodes; node++) order.each(node, count)
    for (let node = 0; node < order.nodes; node++) if (this.waits[node] === 0) this.markReady(node)
  }

  sortReadyNodes(): void {
    const { order } = this
    const after = (to: number): void => this.release(to)
    for (;;) {
      const next = this.ready.pop() ?? order.blocks.head[this.heads?.pop() ?? NONE]
      if (next === undefined) return
      this.sorted[this.size++] = next
      order.each(next, after)
    }
  }

  release(node: number): void {
    if (--this.waits[node]! === 0) this.markReady(node)
  }

  /**
   * Finds a short cycle among the unsorted nodes. Each has an unsorted predecessor, so walking backwards from any of
   * them reaches a cycle.
   */
  cycle(): readonly number[] {
    const { order, waits } = this
    while (waits[this.firstWaiting]! <= 0) this.firstWaiting++
    const visited = new Set<number>()
    let node = this.firstWaiting
    while (!visited.has(node)) {
      visited.add(node)
      order.eachBefore(node, (from) => {
        if (waits[from]! > 0) node = from
      })
    }
    const next = new Map<number, number>()
    const queue = [node]
    for (let at = 0; !next.has(node); at++) {
      const to = queue[at]!
      order.eachBefore(to, (from) => {
        if (waits[from]! <= 0 || next.has(from)) return
        next.set(from, to)
        queue.push(from)
      })
    }
    const cycle = [node]
    do cycle.push(next.get(cycle.at(-1)!)!)
    while (cycle.at(-1) !== node)
    return cycle
  }

  private markReady(node: number): void {
    const { block, head } = this.order.blocks
    const own = block[node] ?? NONE
    if (this.heads !== undefined && own !== NONE && head[own] === node) this.heads.push(own)
    else this.ready.push(node)
  }
}

/** A min-heap of blocks, ordered by rank. */
class Heap {
  private readonly items: number[] = []

  constructor(private readonly rank: Float64Array) {}

  push(block: number): void {
    const { items, rank } = this
    let at = items.push(block) - 1
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (rank[items[parent]!]! <= rank[block]!) break
      items[at] = items[parent]!
      at = parent
    }
    items[at] = block
  }

  pop(): number | undefined {
    const { items, rank } = this
    const [top] = items
    const last = items.pop()
    if (items.length === 0 || last === undefined) return top
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= items.length) break
      if (child + 1 < items.length && rank[items[child + 1]!]! < rank[items[child]!]!) child++
      if (rank[items[child]!]! >= rank[last]!) break
      items[at] = items[child]!
      at = child
    }
    items[at] = last
    return top
  }
}
