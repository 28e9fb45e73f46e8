/**
 * Infers orderings between blocks that every legal order must have, and adds them to the graph.
 *
 * Blocks of one key cannot interleave. So if any operation of block A must precede any operation of block B on the same
 * key, all of A precedes all of B. New edges create new paths, so the rule is applied in rounds. A cycle refutes
 * sequential consistency; the absence of a cycle proves nothing.
 *
 * Example: process 1 reads x = 1 and then writes y = 1; process 2 reads y = 1 and then x = 2. A path leads from the
 * first read of x to the second, so the block of x = 1 precedes the block of x = 2.
 *
 * Cost: reachability uses vector clocks. To bound memory, a round makes one pass over the graph for every 32 processes.
 * Source: the saturation of Bouajjani, Enea and Hamza (POPL 2017) and Zennou et al. (CAV 2019), applied to blocks.
 */
import type { Limits } from '../../core/checker.ts'
import { NONE } from '../../core/history/history.ts'
import { checkLimits } from '../../shared/limits.ts'
import { binarySearch, bucketSort } from '../../shared/sorting.ts'
import type { BlockGraph } from './block-graph.ts'
import type { ProcessChains } from './blocks.ts'
import { sortTopologically } from './topological-sort.ts'

const PROCESSES_PER_PASS = 32

/** The minimum number of nodes that a pass visits, so that small histories are covered completely. */
const MIN_WINDOW = 8192

export class OrderSaturator {
  rounds = 0
  stamp = 1
  private readonly clock: Int32Array
  /**
   * A vector clock for each block. It counts each process's operations up to its last one in this block or in a
   * preceding block.
   */
  private readonly passed: Int32Array
  private readonly width: number
  private readonly rank: Int32Array
  private readonly indexes: LastOperationIndex[] = []

  constructor(
    private readonly order: BlockGraph,
    private readonly moments: Float64Array,
    private readonly limits: Limits,
  ) {
    const { blocks } = order
    this.width = Math.max(1, Math.min(PROCESSES_PER_PASS, blocks.chains.size))
    this.clock = new Int32Array(order.nodes * this.width)
    this.passed = new Int32Array(blocks.size * this.width)
    this.rank = new Int32Array(order.nodes)
    const key = blocks.block.map((block) => (block === NONE ? NONE : blocks.key[block]!))
    for (let chain = 0; chain < blocks.chains.size; chain += this.width)
      this.indexes.push(new LastOperationIndex(blocks.chains, chain, this.width, key))
  }

  get bytes(): number {
    return (this.clock.length + this.passed.length + this.rank.length) * 4 + this.order.bytes
  }

  /**
   * Adds the edges that need no inference, with stamp 0. A key's initial block comes before its other blocks. Blocks of
   * one key that the same process accessed come in program order.
   */
  begin(): void {
    const { order } = this
    const { blocks } = order
    for (let block = blocks.keys; block < blocks.size; block++)
      if (blocks.head[block] !== NONE) order.add(blocks.key[block]!, block, 0)
    const { chains, block } = blocks
    const last = new Int32Array(blocks.keys)
    for (let chain = 0; chain < chains.size; chain++) {
      last.fill(NONE)
      for (let at = chains.offset[chain]!; at < chains.offset[chain + 1]!; at++) {
        const now = block[chains.op[at]!]!
        if (now === NONE) continue
        const before = last[blocks.key[now]!]!
        last[blocks.key[now]!] = now
        if (before >= blocks.keys && before !== now && blocks.head[now] !== NONE) order.add(before, now, 0)
      }
    }
  }

  /**
   * Runs one round of inference over all blocks. Returns a cycle if the graph has one, otherwise whether an edge was
   * added.
   */
  round(): readonly number[] | boolean {
    // Sorting close to real time keeps related operations near each other, so each pass can visit a short window.
    const sorted = sortTopologically(this.order, this.moments)
    if (!(sorted instanceof Int32Array)) return sorted
    this.rounds++
    sorted.forEach((node, at) => {
      this.rank[node] = at
    })
    const before = this.order.added
    const { chains } = this.order.blocks
    for (let chain = 0; chain < chains.size; chain += this.width) {
      checkLimits(this.limits, this.bytes)
      this.pass(sorted, chain)
      this.stamp++
    }
    return this.order.added > before
  }

  /** Computes the vector clocks for `width` processes starting at `chain`, and adds the edges that they imply. */
  private pass(sorted: Int32Array, chain: number): void {
    const { order } = this
    const { blocks, offset, to, lastOut } = order
    const operations = blocks.block.length
    const index = this.indexes[chain / this.width]!
    const [from, until] = this.window(chain)
    this.clock.fill(0)
    this.passed.fill(0)
    for (let rank = from; rank < until; rank++) {
      const node = sorted[rank]!
      const block = node - operations
      if (block < 0) this.tickClock(node, chain)
      else this.inferEdges(block, index)
      for (let at = offset[node]!; at < offset[node + 1]!; at++) this.propagateClock(node, to[at]!)
      if (block < 0) continue
      for (let edge = lastOut[block]!; edge !== NONE; edge = order.previousOut[edge]!) {
        const after = order.after[edge]!
        this.propagateClock(node, blocks.head[after]!)
        this.join(after, block)
      }
    }
  }

  /**
   * Returns the range of ranks that a pass visits. It covers the operations of these processes, and extends past them
   * by the same length plus MIN_WINDOW. The branching search finds any orderings beyond that range.
   */
  private window(chain: number): readonly [number, number] {
    const { chains } = this.order.blocks
    let from = this.rank.length
    let until = 0
    for (let one = chain; one < Math.min(chain + this.width, chains.size); one++) {
      from = Math.min(from, this.rank[chains.op[chains.offset[one]!]!]!)
      until = Math.max(until, this.rank[chains.op[chains.offset[one + 1]! - 1]!]!)
    }
    return [from, Math.min(this.rank.length, until + (until - from) + MIN_WINDOW)]
  }

  private tickClock(op: number, chain: number): void {
    const { clock, passed, width } = this
    const { chains, block } = this.order.blocks
    const column = chains.of[op]! - chain
    if (column < 0 || column >= width) return
    const count = chains.place[op]! + 1
    clock[op * width + column] = count
    const own = block[op]! * width + column
    if (block[op] !== NONE && passed[own]! < count) passed[own] = count
  }

  /** Merges the vector clock of node `from` into that of its successor `to`. */
  private propagateClock(from: number, to: number): void {
    const { clock, width } = this
    const source = from * width
    const target = to * width
    for (let i = 0; i < width; i++) {
      const count = clock[source + i]!
      if (clock[target + i]! < count) clock[target + i] = count
    }
  }

  /**
   * Adds an edge to `block` from each block of the same key that has a path to it, unless other edges already imply
   * that edge.
   */
  private inferEdges(block: number, index: LastOperationIndex): void {
    const { order, clock, passed, width, rank } = this
    const { blocks } = order
    const key = blocks.key[block]!
    const at = order.close(block) * width
    const found: number[] = []
    for (let i = 0; i < width; i++) {
      const count = clock[at + i]!
      if (count === 0 || passed[block * width + i]! >= count) continue
      const op = index.last(i, key, count)
      if (op === NONE || passed[block * width + i]! > blocks.chains.place[op]!) continue
      const before = blocks.block[op]!
      if (before !== block && before >= blocks.keys) found.push(op)
    }
    if (found.length === 0 || blocks.head[block] === NONE) return
    const close = (op: number): number => rank[order.close(blocks.block[op]!)]!
    found.sort((a, b) => close(b) - close(a))
    for (const op of found) {
      const column = blocks.chains.of[op]! % width
      if (passed[block * width + column]! > blocks.chains.place[op]!) continue
      order.add(blocks.block[op]!, block, this.stamp)
      this.join(block, blocks.block[op]!)
    }
  }

  /** Records that `before`, and everything that precedes it, precedes `block`. */
  private join(block: number, before: number): void {
    const { passed, width } = this
    const target = block * width
    const source = before * width
    for (let i = 0; i < width; i++)
      if (passed[target + i]! < passed[source + i]!) passed[target + i] = passed[source + i]!
  }
}

/**
 * An index for finding a process's last operation on a key before a given point. One index covers a group of processes.
 */
class LastOperationIndex {
  /** Operations of a process on a key are in bucket `column * keys + key`. */
  private readonly offset: Int32Array
  private readonly ops: Int32Array
  private readonly keys: number

  constructor(
    private readonly chains: ProcessChains,
    chain: number,
    width: number,
    key: Int32Array,
  ) {
    const until = Math.min(chain + width, chains.size)
    const all = chains.op.subarray(chains.offset[chain]!, chains.offset[until]!)
    this.keys = all.reduce((max, op) => Math.max(max, key[op]! + 1), 0)
    const bucketOf = all.map((op) => (key[op] === NONE ? NONE : (chains.of[op]! - chain) * this.keys + key[op]!))
    const { offset, items } = bucketSort(bucketOf, width * this.keys)
    this.offset = offset
    this.ops = items.map((at) => all[at]!)
  }

  /** Returns the last operation on `key` among a process's first `count` operations, or NONE. O(log n). */
  last(column: number, key: number, count: number): number {
    if (key >= this.keys) return NONE
    const { ops, offset } = this
    const { place } = this.chains
    const bucket = column * this.keys + key
    const begin = offset[bucket]!
    const end = binarySearch(begin, offset[bucket + 1]!, (at) => place[ops[at]!]! >= count)
    return end === begin ? NONE : ops[end - 1]!
  }
}
