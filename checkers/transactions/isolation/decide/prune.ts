/**
 * Infers edges before the search starts, to leave fewer choices (the pruning of Tan et al., Cobra, OSDI 2020). If R
 * read x from W, and V also writes x, then V cannot lie between W and R. Two rules follow, and are applied until
 * nothing changes:
 *
 * - If V precedes R, then V precedes W.
 * - If W precedes V, then R precedes V.
 *
 * Example: R reads x from W and y from V, and V also writes x. The read of y puts V before R, so V precedes W.
 *
 * The graph is split into chains, and vector clocks over the chains answer "precedes". Of the writers in one chain,
 * only the last before R and the first after W matter. A pass takes O((edges + reads · log writers) · chains).
 */
import { NONE } from '../../../core/history/typed-arrays.ts'
import { bucketSort } from '../../../shared/sorting.ts'
import type { SearchBudget } from './budget.ts'
import type { TransactionFootprints } from './footprints.ts'
import { EventNumbering, type VisibilityRule } from './levels.ts'
import { INFERRED, type OrderedGraph, SESSION_EDGE } from './ordered-graph.ts'

/**
 * Caps the vector clocks at 400 MB. Larger graphs are not pruned further, which slows the search but does not change
 * its result.
 */
const MAX_CLOCK_ENTRIES = 100_000_000

/** The reason for an inferred edge: a path from `from` to `to` that uses only edges older than `below`. */
export interface InferredEdgeReason {
  readonly from: number
  readonly to: number
  readonly below: number
}

export class ConstraintPruner {
  private readonly moments: EventNumbering
  private readonly firstEdge: number
  /** Three numbers per inferred edge: the fields of its `InferredEdgeReason`. */
  private readonly premises: number[] = []
  /** For each node: the number of the chain (a path in the graph) that it belongs to. */
  private readonly chain: Int32Array
  private chains = 0
  /**
   * One vector clock per node. The entry for a chain is 1 + the position of the chain's last node that has a path to
   * this node.
   */
  private clocks = new Int32Array(0)
  private passStart = 0
  /** The commits of all writers, sorted by key, chain and position. Each (key, chain) pair is one group. */
  private commits = new Int32Array(0)
  private groupStart: number[] = []
  private readonly firstGroup: Int32Array

  /** @param graph must be sorted */
  constructor(
    private readonly footprints: TransactionFootprints,
    private readonly view: VisibilityRule,
    private readonly graph: OrderedGraph,
    private readonly budget: SearchBudget,
  ) {
    this.moments = new EventNumbering(view)
    this.firstEdge = graph.edges
    this.chain = new Int32Array(graph.size)
    this.firstGroup = new Int32Array(footprints.keys + 1)
  }

  /** Adds inferred edges until no more follow. @returns the edges of a cycle, if one appears */
  prune(): number[] | undefined {
    const { graph, footprints } = this
    let cycle: number[] | undefined
    const keepCycle = (edges: number[]): boolean => {
      cycle = edges
      return false
    }
    do {
      this.passStart = graph.edges
      this.findChains()
      if (graph.size * this.chains > MAX_CLOCK_ENTRIES) break
      this.computeClocks()
      this.groupWriters()
      for (let one = 0; one < footprints.size; one++) {
        this.inferFromReads(one)
        if (this.view === 'snapshot') this.inferFromWrites(one)
      }
      this.budget.hold((graph.edges - this.passStart) * 24)
    } while (graph.edges > this.passStart && graph.sort(graph.nodeAt, keepCycle))
    this.budget.hold(-this.clocks.byteLength)
    this.clocks = new Int32Array(0)
    return cycle
  }

  premiseOf(edge: number): InferredEdgeReason {
    const [from, to, below] = this.premises.slice((edge - this.firstEdge) * 3, (edge - this.firstEdge) * 3 + 3)
    return { from: from!, to: to!, below: below! }
  }

  /**
   * Greedily splits the graph into chains (paths). Each node extends the chain of one predecessor, preferably a
   * predecessor from the same transaction or session.
   */
  private findChains(): void {
    const { graph, chain, moments } = this
    const isLast = new Uint8Array(graph.size)
    this.chains = 0
    for (const node of graph.nodeAt) {
      let best = NONE
      for (let edge = graph.firstIn[node]!; edge !== NONE; edge = graph.nextIn[edge]!) {
        const from = graph.from[edge]!
        if (isLast[from] === 0) continue
        best = from
        if (graph.label[edge] === SESSION_EDGE) break
        if (moments.transaction(from) === moments.transaction(node)) break
      }
      if (best !== NONE) isLast[best] = 0
      chain[node] = best === NONE ? this.chains++ : chain[best]!
      isLast[node] = 1
    }
  }

  private computeClocks(): void {
    const { graph, chain, chains } = this
    const entries = graph.size * chains
    if (entries > this.clocks.length) {
      this.budget.hold((entries - this.clocks.length) * 4)
      this.clocks = new Int32Array(entries)
    } else this.clocks.fill(0, 0, entries)
    const { clocks } = this
    for (const node of graph.nodeAt) {
      const row = node * chains
      for (let edge = graph.firstIn[node]!; edge !== NONE; edge = graph.nextIn[edge]!) {
        const from = graph.from[edge]!
        if (this.reaches(from, node)) continue
        for (let at = 0, other = from * chains; at < chains; at++)
          if (clocks[other + at]! > clocks[row + at]!) clocks[row + at] = clocks[other + at]!
        this.budget.spend(1 + (chains >> 3))
      }
      clocks[row + chain[node]!] = graph.position[node]! + 1
    }
  }

  private reaches(from: number, to: number): boolean {
    return this.clocks[to * this.chains + this.chain[from]!]! > this.graph.position[from]!
  }

  private groupWriters(): void {
    const { graph, chain, moments, firstGroup } = this
    const { size, keys, key, firstVersion } = this.footprints
    const byChain = bucketSort(
      graph.nodeAt.map((node) => chain[node]!),
      this.chains,
    )
    const nodes = new Int32Array(key.length - keys)
    const keyAt = new Int32Array(key.length - keys)
    let count = 0
    for (const position of byChain.items) {
      const node = graph.nodeAt[position]!
      const one = moments.transaction(node)
      if (one >= size || node !== moments.commit(one)) continue
      for (let version = firstVersion[one]!; version < firstVersion[one + 1]!; version++) {
        nodes[count] = node
        keyAt[count++] = key[version]!
      }
    }
    const { offset, items } = bucketSort(keyAt, keys)
    const commits = items.map((at) => nodes[at]!)
    this.commits = commits
    this.groupStart = []
    for (let one = 0; one < keys; one++) {
      for (let at = offset[one]!; at < offset[one + 1]!; at++)
        if (at === offset[one] || chain[commits[at]!] !== chain[commits[at - 1]!]) this.groupStart.push(at)
      firstGroup[one + 1] = this.groupStart.length
    }
    this.groupStart.push(commits.length)
  }

  private inferFromReads(reader: number): void {
    const { moments, firstGroup } = this
    const { firstRead, readKey, source, writer } = this.footprints
    const begin = moments.begin(reader)
    for (let read = firstRead[reader]!; read < firstRead[reader + 1]!; read++) {
      if (source[read]! < 0) continue
      const from = writer[source[read]!]!
      const written = from === NONE ? NONE : moments.commit(from)
      const key = readKey[read]!
      this.budget.spend((firstGroup[key + 1]! - firstGroup[key]!) * 3)
      for (let group = firstGroup[key]!; group < firstGroup[key + 1]!; group++) {
        const earlier = written === NONE ? NONE : this.findLastBefore(group, begin, false)
        if (earlier !== NONE) this.infer(earlier, written, earlier, begin)
        const later = this.findFirstAfter(group, written)
        if (later !== NONE) this.infer(begin, later, written === NONE ? later : written, later)
      }
    }
  }

  /**
   * Applies first-committer-wins: if another writer of the same key began before transaction `one` committed, then that
   * writer committed before `one` began.
   */
  private inferFromWrites(one: number): void {
    const { moments, firstGroup } = this
    const { firstVersion, key } = this.footprints
    const commit = moments.commit(one)
    for (let version = firstVersion[one]!; version < firstVersion[one + 1]!; version++) {
      const [first, end] = [firstGroup[key[version]!]!, firstGroup[key[version]! + 1]!]
      this.budget.spend((end - first) * 2)
      for (let group = first; group < end; group++) {
        const earlier = this.findLastBefore(group, commit, true)
        if (earlier !== NONE) this.infer(earlier, moments.begin(one), earlier - 1, commit)
      }
    }
  }

  /**
   * Binary-searches a group of commits for the last one with a path to `moment`, other than `moment` itself. With
   * `byBegin`, the path may start at the writer's begin instead.
   */
  private findLastBefore(group: number, moment: number, byBegin: boolean): number {
    const { commits, groupStart } = this
    let [low, high] = [groupStart[group]!, groupStart[group + 1]!]
    while (low < high) {
      const middle = (low + high) >> 1
      const commit = commits[middle]!
      if (commit !== moment && this.reaches(byBegin ? commit - 1 : commit, moment)) low = middle + 1
      else high = middle
    }
    return low === groupStart[group] ? NONE : commits[low - 1]!
  }

  /**
   * Binary-searches a group of commits for the first one that is reachable from `commit`. If `commit` is NONE (the
   * initial state), all are reachable.
   */
  private findFirstAfter(group: number, commit: number): number {
    const { commits, groupStart } = this
    let [low, high] = [groupStart[group]!, groupStart[group + 1]!]
    while (commit !== NONE && low < high) {
      const middle = (low + high) >> 1
      if (commits[middle] !== commit && this.reaches(commit, commits[middle]!)) high = middle
      else low = middle + 1
    }
    return low === groupStart[group + 1] ? NONE : commits[low]!
  }

  private infer(from: number, to: number, becauseFrom: number, becauseTo: number): void {
    if (this.reaches(from, to)) return
    this.graph.add(from, to, INFERRED)
    this.premises.push(becauseFrom, becauseTo, this.passStart)
  }
}
