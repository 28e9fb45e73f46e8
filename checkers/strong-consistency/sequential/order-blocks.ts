/**
 * Decides whether a register history with unique values is sequentially consistent.
 *
 * The history is consistent if each key's blocks (blocks.ts) can be ordered so that the precedence graph
 * (block-graph.ts) has no cycle. First try real-time order, which works for linearizable histories. Otherwise add the
 * edges that every legal order must have (saturate.ts) and guess again. If the guesses still fail, branch on the order
 * of the conflicting pairs of blocks, as a SAT solver would. On a cycle, jump back to the latest decision that it
 * depends on and reverse that decision.
 *
 * Example: process 1 writes x and then reads y as nil; process 2 writes y and then reads x as nil. Each read is in its
 * key's initial block, so it precedes the other process's write. With program order that is a cycle, and no branching
 * is needed.
 *
 * Cost: exponential in the worst case; the problem is NP-complete (Gibbons and Korach, 1997).
 * Source: conflict-directed backjumping is from Prosser (1993).
 */
import type { Limits } from '../../core/checker.ts'
import { NONE } from '../../core/history/history.ts'
import { checkLimits } from '../../shared/limits.ts'
import { type Buckets, bucketSort } from '../../shared/sorting.ts'
import { BlockGraph } from './block-graph.ts'
import type { RegisterBlocks } from './blocks.ts'
import { addBlockOrder, getBlockOrder, getLatestWriteTimes, orderByRealTime } from './guess-order.ts'
import { OrderSaturator } from './saturate.ts'
import { sortTopologically, sortWithGuesses } from './topological-sort.ts'

/** An ordered pair of blocks of the same key. */
type Pair = readonly [before: number, after: number]

/** One step of a refutation: either the cycle itself, or a path that justifies one of its edges. */
export interface ProofStep {
  /** The block order that the path `nodes` proves; undefined if `nodes` is the cycle itself. */
  readonly claim: { readonly before: number; readonly after: number } | undefined
  /** A path in the graph. A cycle repeats its first node at the end. */
  readonly nodes: readonly number[]
}

/** A proof that the blocks of a register history cannot be ordered. */
export interface Refutation {
  /** The operations of all cycles found. Together they are not sequentially consistent. */
  readonly core: ReadonlySet<number>
  readonly steps: readonly ProofStep[] | undefined
}

/** One branching decision: the order of a pair of blocks. */
interface BranchDecision {
  readonly before: number
  readonly after: number
  readonly kept: number
  edge: number
  /**
   * Set once this decision has been reversed. Lists the other decisions that contributed to the conflict of its first
   * branch.
   */
  blamed: Set<number> | undefined
}

/** How many times to fix up a guessed block order before the search starts to branch. */
const MAX_REPAIRS = 12

export class BlockOrdering {
  readonly order: BlockGraph
  readonly saturation: OrderSaturator
  decisions = 0
  private readonly moments: Float64Array
  private readonly levels: BranchDecision[] = []
  private readonly levelOf = new Map<number, number>()
  private readonly core = new Set<number>()
  private members: Buckets | undefined

  constructor(
    private readonly blocks: RegisterBlocks,
    private readonly limits: Limits,
  ) {
    this.order = new BlockGraph(blocks)
    this.moments = getLatestWriteTimes(blocks)
    this.saturation = new OrderSaturator(this.order, this.moments, limits)
  }

  /** Returns a topological order of all nodes, or a proof that there is none. @throws LimitExceededError */
  run(): Int32Array | Refutation {
    const { saturation } = this
    checkLimits(this.limits, saturation.bytes)
    saturation.begin()
    const realTimeOrder = this.tryRealTimeOrder()
    if (realTimeOrder !== undefined) return realTimeOrder
    for (;;) {
      const outcome = saturation.round()
      if (typeof outcome !== 'boolean') {
        const { used, steps } = this.explain(outcome)
        if (!this.backjump(used)) return { core: this.core, steps: used.size === 0 ? steps : undefined }
        checkLimits(this.limits, saturation.bytes)
        continue
      }
      const conflicts = this.repair()
      if (conflicts instanceof Int32Array) return conflicts
      if (!outcome) this.branch(conflicts)
    }
  }

  /** Tries the blocks in real-time order, which succeeds if the history is linearizable. */
  private tryRealTimeOrder(): Int32Array | undefined {
    const kept = this.order.added
    addBlockOrder(this.order, orderByRealTime(this.blocks), this.saturation.stamp)
    const sorted = sortTopologically(this.order)
    this.order.undo(kept)
    return sorted instanceof Int32Array ? sorted : undefined
  }

  /**
   * Guesses an order close to real time, then retries with the conflicting pairs reversed.
   * @returns an order, or the conflicting pairs of the first guess
   */
  private repair(): Int32Array | readonly Pair[] {
    const { order, saturation } = this
    const kept = order.added
    let first: readonly Pair[] | undefined
    for (let tries = 0; tries < MAX_REPAIRS; tries++) {
      checkLimits(this.limits, saturation.bytes)
      const sorted = sortTopologically(order, this.moments)
      if (!(sorted instanceof Int32Array)) break
      const outcome = this.tryOrder(getBlockOrder(this.blocks, sorted))
      if (outcome instanceof Int32Array) return outcome
      first ??= outcome
      for (const [before, after] of outcome) order.add(after, before, saturation.stamp)
    }
    order.undo(kept)
    return first!
  }

  /**
   * Sorts the graph under a guessed block order. Returns a topological order, or the guessed pairs that cause cycles.
   */
  private tryOrder(inOrder: Int32Array): Int32Array | readonly Pair[] {
    const { order, moments } = this
    const kept = order.added
    addBlockOrder(order, inOrder, this.saturation.stamp)
    const gap = (edge: number): number => Math.abs(moments[order.after[edge]!]! - moments[order.before[edge]!]!)
    const outcome = sortWithGuesses(order, kept, gap)
    order.undo(kept)
    if (outcome instanceof Int32Array) return outcome
    return outcome.map((edge) => [order.before[edge]!, order.after[edge]!])
  }

  /** Branches on each conflicting pair whose order is not yet forced, trying the reverse of the guess first. */
  private branch(pairs: readonly Pair[]): void {
    const { order } = this
    const isOpen = ([before, after]: Pair): boolean => {
      const head = this.blocks.head[after]!
      return !order.path([order.close(before)], (node) => node === head, Number.POSITIVE_INFINITY)
    }
    const open = pairs.filter(isOpen)
    if (open.length === 0) throw new Error('a guess that follows from an order contradicts it')
    for (const [before, after] of open) {
      this.decisions++
      const level = { before: after, after: before, kept: order.added, edge: NONE }
      this.levels.push({ ...level, blamed: undefined })
      this.addDecisionEdge(this.levels.at(-1)!, after, before)
    }
  }

  private addDecisionEdge(level: BranchDecision, before: number, after: number): void {
    level.edge = this.order.added
    this.levelOf.set(level.edge, this.levels.length - 1)
    this.order.add(before, after, this.saturation.stamp++)
  }

  /**
   * Backjumps to the latest decision involved in the conflict and reverses it. Returns false if no such decision is
   * left.
   */
  private backjump(used: Set<number>): boolean {
    const blamed = new Set(used)
    for (let top = this.levels.length - 1; top >= 0; top--) {
      const level = this.levels[top]!
      this.order.undo(level.kept)
      this.levelOf.delete(level.edge)
      if (blamed.delete(top)) {
        if (level.blamed === undefined) {
          level.blamed = blamed
          this.addDecisionEdge(level, level.after, level.before)
          return true
        }
        for (const one of level.blamed) blamed.add(one)
      }
      this.levels.pop()
    }
    return false
  }

  /** Traces a cycle back to the paths that justify its edges and the decisions that it depends on. */
  private explain(cycle: readonly number[]): {
    readonly used: Set<number>
    readonly steps: readonly ProofStep[]
  } {
    const { order } = this
    const used = new Set<number>()
    const steps: ProofStep[] = [{ claim: undefined, nodes: cycle }]
    const claimed = new Set<number>()
    for (const { nodes } of steps) {
      for (const one of nodes) if (one < this.blocks.block.length) this.core.add(one)
      for (const edge of order.along(nodes)) {
        const [before, after] = [order.before[edge]!, order.after[edge]!]
        if (before < this.blocks.keys || claimed.has(edge)) continue
        claimed.add(edge)
        const level = this.levelOf.get(edge)
        if (level === undefined) steps.push(this.justifyEdge(before, after, edge))
        else used.add(level)
      }
    }
    return { used, steps }
  }

  private justifyEdge(before: number, after: number, edge: number): ProofStep {
    const { order, blocks } = this
    const inside = (node: number): boolean => blocks.block[node] === after
    const nodes = order.path(this.listMembers(before), inside, order.stamp[edge]!)
    if (nodes === undefined) throw new Error('an order of blocks follows from nothing')
    return { claim: { before, after }, nodes }
  }

  private listMembers(block: number): readonly number[] {
    this.members ??= bucketSort(this.blocks.block, this.blocks.size)
    const { offset, items } = this.members
    return [...items.subarray(offset[block]!, offset[block + 1]!)]
  }
}
