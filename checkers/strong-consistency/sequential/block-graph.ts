/**
 * The precedence graph for sequential consistency. It has a node for each operation, and a "close" node for each block
 * that follows all of the block's operations. Base edges come directly from the history. "Block A precedes block B" is
 * an edge from A's close to B's head (its write). These edges are added during the search and removed in reverse order.
 */
import { NONE } from '../../core/history/history.ts'
import { growArray } from '../../core/history/typed-arrays.ts'
import { bucketSort } from '../../shared/sorting.ts'
import type { RegisterBlocks } from './blocks.ts'

export class BlockGraph {
  /** The number of nodes. The operations come first, followed by one node per block that marks the block's end. */
  readonly nodes: number
  /** The number of block-order edges added so far. */
  added = 0
  /** The source block and the target block of each added edge. */
  before: Int32Array = new Int32Array(1024)
  after: Int32Array = new Int32Array(1024)
  /**
   * The logical time of each added edge. An inferred edge depends only on the history and on edges with smaller stamps.
   */
  stamp: Int32Array = new Int32Array(1024)
  /**
   * The edges that come directly from the history. A node's successors are `to[offset[node] … offset[node + 1] - 1]`.
   */
  readonly offset: Int32Array
  readonly to: Int32Array
  /**
   * Linked lists of added edges: `lastOut` is each block's newest outgoing edge, and `previousOut` links to the next
   * older.
   */
  readonly lastOut: Int32Array
  previousOut: Int32Array = new Int32Array(1024)
  /** The incoming edges of each node and block, in the same layout as the outgoing edges above. */
  private readonly offsetIn: Int32Array
  private readonly from: Int32Array
  private readonly lastIn: Int32Array
  private previousIn: Int32Array = new Int32Array(1024)
  private readonly visited: Int32Array
  private visit = 0

  constructor(readonly blocks: RegisterBlocks) {
    const operations = blocks.block.length
    this.nodes = operations + blocks.size
    const { from, to } = listBaseEdges(blocks)
    const outgoing = bucketSort(from, this.nodes)
    const incoming = bucketSort(to, this.nodes)
    this.offset = outgoing.offset
    this.to = outgoing.items.map((edge) => to[edge]!)
    this.offsetIn = incoming.offset
    this.from = incoming.items.map((edge) => from[edge]!)
    this.lastIn = new Int32Array(blocks.size).fill(NONE)
    this.lastOut = new Int32Array(blocks.size).fill(NONE)
    this.visited = new Int32Array(this.nodes)
  }

  get bytes(): number {
    return (
      (this.offset.length * 2 + this.to.length * 2 + this.lastOut.length * 2) * 4 +
      (this.visited.length + this.before.length * 5) * 4
    )
  }

  /** Returns the node that marks the end of a block. It follows all operations of the block. */
  close(block: number): number {
    return this.blocks.block.length + block
  }

  /** Adds an edge from block `before` to block `after`. The block `after` must start with a write. */
  add(before: number, after: number, stamp: number): void {
    if (this.added === this.before.length) this.grow()
    const edge = this.added++
    this.before[edge] = before
    this.after[edge] = after
    this.stamp[edge] = stamp
    this.previousOut[edge] = this.lastOut[before]!
    this.lastOut[before] = edge
    this.previousIn[edge] = this.lastIn[after]!
    this.lastIn[after] = edge
  }

  /** Removes all added edges but the first `keep`. */
  undo(keep: number): void {
    while (this.added > keep) {
      const edge = --this.added
      this.lastOut[this.before[edge]!] = this.previousOut[edge]!
      this.lastIn[this.after[edge]!] = this.previousIn[edge]!
    }
  }

  /**
   * Calls `visit` for each direct successor of a node. `edge` is the number of the added edge, or NONE for an edge from
   * the history.
   */
  each(node: number, visit: (to: number, edge: number) => void): void {
    for (let at = this.offset[node]!; at < this.offset[node + 1]!; at++) visit(this.to[at]!, NONE)
    const block = node - this.blocks.block.length
    if (block < 0) return
    for (let edge = this.lastOut[block]!; edge !== NONE; edge = this.previousOut[edge]!)
      if (this.stamp[edge] !== LEFT_OUT) visit(this.blocks.head[this.after[edge]!]!, edge)
  }

  /** Visits the direct predecessors of a node. */
  eachBefore(node: number, visit: (from: number) => void): void {
    for (let at = this.offsetIn[node]!; at < this.offsetIn[node + 1]!; at++) visit(this.from[at]!)
    const { block, head } = this.blocks
    const own = block[node] ?? NONE
    if (own === NONE || head[own] !== node) return
    for (let edge = this.lastIn[own]!; edge !== NONE; edge = this.previousIn[edge]!)
      if (this.stamp[edge] !== LEFT_OUT) visit(this.close(this.before[edge]!))
  }

  /** Ignores an added edge until it is removed. */
  leaveOut(edge: number): void {
    this.stamp[edge] = LEFT_OUT
  }

  /**
   * Finds a shortest nonempty path from any node in `from` to a node that satisfies `wanted`. Of the added edges, it
   * uses only those with a stamp smaller than `stamp`.
   */
  path(from: readonly number[], wanted: (node: number) => boolean, stamp: number): readonly number[] | undefined {
    const visit = ++this.visit
    const queue: number[] = [...from]
    const cameFrom = new Map<number, number>()
    let found: number | undefined
    for (let at = 0; at < queue.length && found === undefined; at++) {
      const node = queue[at]!
      this.each(node, (to, edge) => {
        if (found !== undefined || this.visited[to] === visit) return
        if (edge !== NONE && this.stamp[edge]! >= stamp) return
        this.visited[to] = visit
        cameFrom.set(to, node)
        queue.push(to)
        if (wanted(to)) found = to
      })
    }
    if (found === undefined) return undefined
    const path = [found]
    const starts = new Set(from)
    do path.push(cameFrom.get(path.at(-1)!)!)
    while (!starts.has(path.at(-1)!))
    return path.reverse()
  }

  /** Returns the added edges along a path. Of parallel edges it picks the oldest. */
  along(nodes: readonly number[]): number[] {
    const edges: number[] = []
    for (let at = 0; at + 1 < nodes.length; at++) {
      let oldest = NONE
      this.each(nodes[at]!, (to, edge) => {
        if (to === nodes[at + 1] && edge !== NONE) oldest = edge
      })
      if (oldest !== NONE) edges.push(oldest)
    }
    return edges
  }

  private grow(): void {
    this.before = growArray(this.before, Int32Array)
    this.after = growArray(this.after, Int32Array)
    this.stamp = growArray(this.stamp, Int32Array)
    this.previousOut = growArray(this.previousOut, Int32Array)
    this.previousIn = growArray(this.previousIn, Int32Array)
  }
}

/** The stamp of an ignored edge. */
const LEFT_OUT = 2 ** 31 - 1

const listBaseEdges = ({ registers, counts, installed, producer, block, chains }: RegisterBlocks) => {
  const { observed, size, versions } = registers
  const from: number[] = []
  const to: number[] = []
  const add = (one: number, other: number): void => {
    from.push(one)
    to.push(other)
  }
  for (let at = 1; at < chains.op.length; at++)
    if (chains.place[chains.op[at]!]! > 0) add(chains.op[at - 1]!, chains.op[at]!)
  // Two compare-and-sets that replace the same value are already a violation, so there is no need to track a third.
  const replacers = [0, 1].map(() => new Int32Array(versions.size).fill(NONE))
  for (let op = 0; op < size; op++) {
    const version = observed[op]!
    if (counts[op] === 0 || version === NONE || installed[op] === NONE) continue
    const free = replacers.find((replacer) => replacer[version] === NONE)
    if (free !== undefined) free[version] = op
  }
  for (let op = 0; op < size; op++) {
    if (counts[op] === 0 || block[op] === NONE) continue
    add(op, size + block[op]!)
    const version = observed[op]!
    if (version === NONE) continue
    if (producer[version] !== NONE) add(producer[version]!, op)
    for (const replacer of replacers)
      if (replacer[version] !== NONE && replacer[version] !== op) add(op, replacer[version]!)
  }
  return { from: Int32Array.from(from), to: Int32Array.from(to) }
}
