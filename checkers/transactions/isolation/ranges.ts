/**
 * Links a node to a contiguous range of targets with few edges, by way of helper nodes.
 *
 * A suffix of the targets takes one edge, into a chain in which node i leads to target i and to node i + 1. Any other
 * range takes O(log n) edges, into a segment tree. For example, with 16 targets the range [4, 12) takes two edges, to
 * the tree nodes for [4, 8) and [8, 12). The chain and the tree are built on first use, in O(n) each.
 */
import type { EdgeList } from '../../shared/graph.ts'
import { PASS } from '../../shared/relations.ts'

/** Ranges up to this size get direct edges. */
const MAX_DIRECT_EDGES = 6

export class Ranges {
  /**
   * The segment tree, as an array of graph nodes. Entry n has the children 2n and 2n + 1, and the leaves are the
   * targets.
   */
  private tree: Int32Array | undefined
  /** The chain, as an array of graph nodes. Node i leads to target i and all later targets. */
  private chain: Int32Array | undefined

  constructor(
    private readonly edges: EdgeList,
    private readonly targets: ArrayLike<number>,
  ) {}

  /** Links `from` to the targets in [low, high). O(log targets) */
  link(from: number, relation: number, low: number, high: number): void {
    if (high - low <= MAX_DIRECT_EDGES) {
      for (let at = low; at < high; at++) this.edges.add(from, this.targets[at]!, relation)
      return
    }
    const { length } = this.targets
    if (high === length) {
      this.chain ??= this.buildChain()
      this.edges.add(from, this.chain[low]!, relation)
      return
    }
    this.tree ??= this.buildSegmentTree()
    let [left, right] = [low + length, high + length]
    for (; left < right; left >>= 1, right >>= 1) {
      if ((left & 1) === 1) this.edges.add(from, this.tree[left++]!, relation)
      if ((right & 1) === 1) this.edges.add(from, this.tree[--right]!, relation)
    }
  }

  /** Links `from` to all targets from `low` on, except the positions in `without`, which must be sorted. */
  linkWithout(from: number, relation: number, low: number, without: readonly number[]): void {
    let begin = low
    for (const excluded of without) {
      if (excluded < begin) continue
      this.link(from, relation, begin, excluded)
      begin = excluded + 1
    }
    this.link(from, relation, begin, this.targets.length)
  }

  private buildChain(): Int32Array {
    const { edges, targets } = this
    const chain = new Int32Array(targets.length)
    for (let at = 0; at < targets.length; at++) {
      chain[at] = edges.node()
      edges.add(chain[at]!, targets[at]!, PASS)
      if (at > 0) edges.add(chain[at - 1]!, chain[at]!, PASS)
    }
    return chain
  }

  private buildSegmentTree(): Int32Array {
    const { edges, targets } = this
    const tree = new Int32Array(targets.length * 2)
    for (let at = 0; at < targets.length; at++) tree[at + targets.length] = targets[at]!
    for (let at = targets.length - 1; at > 0; at--) {
      tree[at] = edges.node()
      edges.add(tree[at]!, tree[at * 2]!, PASS)
      edges.add(tree[at]!, tree[at * 2 + 1]!, PASS)
    }
    return tree
  }
}

/** Links every source to every target other than itself. @param targets must not contain duplicates */
export const addAllPairEdges = (
  edges: EdgeList,
  sources: readonly number[],
  targets: readonly number[],
  relation: number,
): void => {
  if (sources.length <= MAX_DIRECT_EDGES) {
    for (const from of sources) for (const to of targets) edges.add(from, to, relation)
    return
  }
  const indexOfTarget = new Map(targets.map((target, at) => [target, at]))
  const ranges = new Ranges(edges, targets)
  for (const from of sources) {
    const selfIndex = indexOfTarget.get(from)
    ranges.linkWithout(from, relation, 0, selfIndex === undefined ? [] : [selfIndex])
  }
}
